using System.Collections.Concurrent;
using System.Threading.Channels;
using Akka.Actor;
using AkkaRaft.Sharding;

namespace AkkaRaft.Benchmarks.Application;

/// <summary>The features of a typed state machine, through each of its interfaces.</summary>
internal static class RegistryFeatures
{
    public static Dictionary<string, Feature> Of(ActorSelection node)
    {
        var values = new Values((key, value) => ProposeAsync(new Set(key, value)));
        return new()
        {
            ["write"] = values.WriteAsync,
            ["read"] = values.Read(async key => (await QueryAsync<Row>(new Get(key))).Value.Length),
            ["local-read"] = values.Read(async key => (await QueryAsync<Row>(new Get(key), Consistency.Local)).Value.Length),
            ["range"] = values.Range(async (from, to) => (await QueryAsync<Dictionary<string, Row>>(new GetRange(from, to))).Count),
            ["compare-and-set"] = CompareAndSet(ProposeAsync),
            ["status"] = (_, _) => Task.FromResult<Func<Task>>(() => AskAsync<Raft.StatusReply>(new Raft.Status())),
        };

        async Task<long> ProposeAsync(Set set) => (long)(await AskAsync<Raft.Committed>(new Raft.Propose(set))).Result!;

        async Task<T> QueryAsync<T>(RegistryQuery query, Consistency consistency = default) =>
            (T)(await AskAsync<Raft.Answered>(new Raft.Query(query) { Consistency = consistency })).Result!;

        async Task<T> AskAsync<T>(Raft.Request request)
            where T : Raft.Reply
        {
            var reply = await node.Ask<Raft.Reply>(request);
            return reply as T ?? throw new InvalidDataException($"{reply}");
        }
    }

    public static Dictionary<string, Feature> Of(RaftClient client, string leader)
    {
        var values = new Values((key, value) => client.ProposeAsync(new Set(key, value)));
        ConcurrentDictionary<string, Channel<WasSet>> watched = [];
        var subscription = new Lazy<Task>(async () => _ = DeliverAsync(await client.LastEventPositionAsync()));
        return new()
        {
            ["write"] = values.WriteAsync,
            ["read"] = values.Read(async key => (await client.QueryAsync(new Get(key)))?.Value.Length),
            ["local-read"] = values.Read(async key => (await client.QueryAsync(new Get(key), Consistency.Local))?.Value.Length),
            ["range"] = values.Range(async (from, to) => (await client.QueryAsync(new GetRange(from, to))).Count),
            ["compare-and-set"] = CompareAndSet(set => client.ProposeAsync(set)),
            ["event"] = Event(set => client.ProposeAsync(set), WatchAsync),
            ["status"] = (_, ended) => Task.FromResult<Func<Task>>(() => client.StatusAsync(leader, cancellationToken: ended)),
        };

        // A subscription has the events of all keys, so the callers share one.
        async Task<IAsyncEnumerable<WasSet>> WatchAsync(string key, CancellationToken ended)
        {
            await subscription.Value;
            watched[key] = Channel.CreateUnbounded<WasSet>();
            return watched[key].Reader.ReadAllAsync(ended);
        }

        async Task DeliverAsync(long after)
        {
            try
            {
                await foreach (var published in client.SubscribeAsync<WasSet>(after))
                {
                    await watched[published.Event.Key].Writer.WriteAsync(published.Event);
                }
            }
            catch (RaftException failure)
            {
                watched.Values.ToList().ForEach(events => events.Writer.Complete(failure));
            }
        }
    }

    public static Dictionary<string, Feature> Of(RaftRegion region)
    {
        var values = new Values((key, value) => region.ProposeAsync(key, new Set(key, value)));
        return new()
        {
            ["write"] = values.WriteAsync,
            ["read"] = values.Read(async key => (await region.QueryAsync(key, new Get(key)))?.Value.Length),
            ["local-read"] = values.Read(async key => (await region.QueryAsync(key, new Get(key), Consistency.Local))?.Value.Length),
            ["compare-and-set"] = CompareAndSet(set => region.ProposeAsync(set.Key, set)),
            ["event"] = Event(set => region.ProposeAsync(set.Key, set), WatchAsync),
        };

        async Task<IAsyncEnumerable<WasSet>> WatchAsync(string key, CancellationToken ended)
        {
            var after = await region.ClientOf(region.GroupOf(key)).LastEventPositionAsync(ended);
            return region.SubscribeAsync<WasSet>(key, after, ended).Select(published => published.Event);
        }
    }

    private static Feature CompareAndSet(Func<Set, Task<long>> propose) => (bytes, _) =>
    {
        var set = new Set(Values.NewKey(), Values.Text(bytes));
        var version = 0L;
        return Task.FromResult(async () =>
        {
            Values.Expect("The new version", await propose(set with { ExpectedVersion = version }), version + 1);
            version++;
        });
    };

    private static Feature Event(Func<Set, Task> propose, Func<string, CancellationToken, Task<IAsyncEnumerable<WasSet>>> watch) =>
        async (bytes, ended) =>
        {
            var set = new Set(Values.NewKey(), Values.Text(bytes)) { IsPublished = true };
            var events = (await watch(set.Key, ended)).GetAsyncEnumerator(ended);
            return async () =>
            {
                var arrival = events.MoveNextAsync();
                await propose(set);
                await arrival;
                Values.Expect("The event's size", events.Current.Value.Length, bytes);
            };
        };
}
