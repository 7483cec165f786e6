using AkkaRaft.KeyValue;

namespace AkkaRaft.Benchmarks.Application;

/// <summary>The features of the key-value store, through its own client.</summary>
internal sealed class StoreFeatures(KeyValueClient client, string leader)
{
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(30);

    public Dictionary<string, Feature> All()
    {
        var values = new Values((key, value) => client.SetAsync(key, value));
        return new()
        {
            ["write"] = values.WriteAsync,
            ["read"] = values.Read(async key => (await client.GetAsync(key))?.Value.Length),
            ["local-read"] = values.Read(async key => (await client.GetAsync(key, Consistency.Local))?.Value.Length),
            ["range"] = values.Range(async (from, to) => await client.RangeAsync(from, to).CountAsync()),
            ["compare-and-set"] = CompareAndSetAsync,
            ["event"] = EventAsync,
            ["grant"] = (_, _) => Task.FromResult(GrantAndRevokeAsync),
            ["renew"] = WithLease(lease => client.KeepLeaseAliveAsync(lease)),
            ["time-to-live"] = WithLease(lease => client.GetLeaseAsync(lease)),
            ["lock"] = LockAsync,
            ["status"] = (_, ended) => Task.FromResult<Func<Task>>(() => client.RaftClient.StatusAsync(leader, cancellationToken: ended)),
        };
    }

    private Task<Func<Task>> CompareAndSetAsync(int bytes, CancellationToken ended)
    {
        var key = Values.NewKey();
        var text = Values.Text(bytes);
        var revision = 0L;
        return Task.FromResult(async () =>
        {
            var compared = await client.CompareRevisionAndSetAsync(key, revision, text);
            Values.Expect("The comparison's outcome", compared.Succeeded, true);
            revision = compared.Revision;
        });
    }

    private async Task<Func<Task>> EventAsync(int bytes, CancellationToken ended)
    {
        var key = Values.NewKey();
        var text = Values.Text(bytes);
        var first = await client.SetAsync(key, text, cancellationToken: ended);
        var events = client.WatchAsync(key, first.Revision + 1, ended).GetAsyncEnumerator(ended);
        return async () =>
        {
            var arrival = events.MoveNextAsync();
            var written = await client.SetAsync(key, text);
            await arrival;
            Values.Expect("The event's revision", events.Current.Revision, written.Revision);
        };
    }

    private async Task GrantAndRevokeAsync()
    {
        var granted = await client.GrantLeaseAsync(LeaseTime);
        await client.RevokeLeaseAsync(granted.Id);
    }

    private Feature WithLease(Func<long, Task> operation) => async (_, ended) =>
    {
        var granted = await client.GrantLeaseAsync(LeaseTime, ended);
        return () => operation(granted.Id);
    };

    private Task<Func<Task>> LockAsync(int bytes, CancellationToken ended)
    {
        var name = Values.NewKey();
        return Task.FromResult(async () =>
        {
            await using var held = await client.LockAsync(name, LeaseTime);
        });
    }
}
