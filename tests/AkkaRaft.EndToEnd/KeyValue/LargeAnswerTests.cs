using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Etcd;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Etcdserverpb;
using Google.Protobuf;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>Many readers of large answers, on each interface of the program.</summary>
[Collection(nameof(MemoryTests))]
[Trait("Lane", "nightly-answers")]
public sealed class LargeAnswerTests(ITestOutputHelper output) : SmallHeapTests(output)
{
    /// <summary>Regression: the leader built every answer before it sent one, and hung in garbage collection.</summary>
    [Theory]
    [InlineData(1_000, Megabyte)]
    [InlineData(10_000, Megabyte / 10)]
    public async Task All_watchers_of_a_client_with_the_same_limit_get_a_large_value(int watchers, int valueBytes)
    {
        using var client = StartReaders("watch", watchers);
        await client.PrintsAsync("watching");

        await Store.SetAsync("large", new byte[valueBytes]);
        await Store.SetAsync("large", new byte[valueBytes]);
        await Store.SetAsync("large", "");

        Assert.True(await client.ExitCodeAsync(Patience) == 0, client.LastLines);
        Assert.Contains($"received {2L * watchers * valueBytes} bytes", client.Lines);
        await AssertUnharmedAsync();
    }

    [Fact]
    public async Task A_thousand_watches_that_differ_get_a_large_value()
    {
        await using var system = Cluster.StartSession(TimeSpan.FromSeconds(5));
        var clients = Enumerable.Range(0, 50).Select(_ => system.To(Cluster.Contacts)).ToList();
        var key = new string('k', 1_000);
        var from = (await Store.SetAsync("start", "")).Revision + 1;
        var watchers = Enumerable.Range(0, key.Length).Select(number => clients[number % clients.Count].KeyValue
            .WatchAsync(key[number..], from).Select(change => change.Entry.Value.Length).FirstAsync().AsTask());
        var watching = Task.WhenAll(watchers);
        await Task.WhenAll(clients.Select(client => client.KeyValue.GetAsync("start")));

        await Store.SetAsync(key, new byte[Megabyte]);

        Assert.All(await WhileWritingAsync(watching), length => Assert.Equal(Megabyte, length));
        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        await AssertUnharmedAsync();
    }

    [Fact]
    public async Task Actors_that_ask_for_a_large_value_at_once_are_each_answered_or_rejected()
    {
        await Store.SetAsync("large", new byte[Megabyte]);
        var config = ConfigurationFactory.ParseString("akka.loglevel = OFF").WithFallback(KeyValueConfiguration.ClientConfig);
        var systems = Enumerable.Range(0, 20).Select(_ => ActorSystem.Create("client", config)).ToList();
        var nodes = systems.Select((system, number) => system.ActorSelection(Cluster.Contacts[number % 3])).ToList();
        await Task.WhenAll(nodes.Select(node => node.ResolveOne(Patience)));

        var outcomes = await WhileWritingAsync(Task.WhenAll(Enumerable.Range(0, 1_000).Select(async number =>
            await nodes[number % nodes.Count].Ask<Raft.Reply>(new Raft.Query(new GetKey("large")), Patience) switch
            {
                Raft.Answered { Result: KeyRead { Entry.Value.Length: Megabyte } } => true,
                Raft.QueryFailed { Reason: RejectionReason.Overloaded } => false,
                var other => throw new InvalidOperationException($"{other}"),
            })));

        await Task.WhenAll(systems.Select(system => system.Terminate()));
        await AssertSomeAnsweredAsync(outcomes);
    }

    [Theory]
    [InlineData(1_000, Megabyte, 50)]
    [InlineData(10_000, Megabyte / 10, 2)]
    public async Task All_grpc_watchers_get_a_large_value(int watchers, int valueBytes, int connections)
    {
        var calls = await WatchAsync(watchers, connections, new WatchCreateRequest { Key = Stubs.Bytes("large") });

        await Store.SetAsync("large", new byte[valueBytes]);
        var sizes = await WhileWritingAsync(Task.WhenAll(calls.Select(call => call.SkipAsync())));

        Assert.All(sizes, size => Assert.InRange(size ?? 0, valueBytes, valueBytes + 100));
        await AssertUnharmedAsync();
    }

    [Fact]
    public async Task Grpc_watchers_that_do_not_read_hold_up_nobody_and_lose_nothing()
    {
        using var other = new Stubs(Url);
        var calls = await WatchAsync(watchers: 1_000, connections: 1, new WatchCreateRequest { Key = Stubs.Bytes("large") });

        await Store.SetAsync("large", new byte[Megabyte]);
        for (var reads = 0; reads < 100; reads++)
        {
            Assert.Equal(Megabyte, (await other.ListAsync("large")).Kvs[0].Value.Length);
        }

        var sizes = await Task.WhenAll(calls.Select(call => call.SkipAsync())).WaitAsync(Patience);
        Assert.All(sizes, size => Assert.InRange(size ?? 0, Megabyte, Megabyte + 100));
        await AssertUnharmedAsync();
    }

    [Fact]
    public async Task All_grpc_watchers_get_a_revision_with_many_small_events()
    {
        await FillAsync(keys: 20_000, valueBytes: 50);
        var request = new WatchCreateRequest { Key = Stubs.Bytes("key"), RangeEnd = Stubs.EndOf("key"), PrevKv = true };
        var calls = await WatchAsync(watchers: 100, connections: 20, request);
        using var client = new Stubs(Url);
        using var parsed = client.Watch();
        await parsed.CreateAsync(request);

        await client.Kv.DeleteRangeAsync(new() { Key = request.Key, RangeEnd = request.RangeEnd });
        var receiving = parsed.NextAsync();
        var sizes = await WhileWritingAsync(Task.WhenAll(calls.Select(call => call.SkipAsync())));

        // The revision in the header rises with the other writes.
        var response = await receiving;
        var size = response.CalculateSize();
        Assert.Equal(20_000, response.Events.Count(change => change.PrevKv.Value.Length == 50));
        Assert.All(sizes, each => Assert.InRange(each ?? 0, size - 2, size + 2));
        await AssertUnharmedAsync();
    }

    [Fact]
    public async Task All_json_watchers_get_a_large_value()
    {
        var http = Connect(1)[0];
        var streams = new ConcurrentBag<Stream>();
        await Parallel.ForAsync(0, 1_000, async (_, cancellation) =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{Url}/v3/watch");
            request.Content = JsonContent.Create(new { create_request = new { key = Stubs.Bytes("large").ToBase64() } });
            var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            var stream = await response.Content.ReadAsStreamAsync(cancellation);
            await SkipLineAsync(stream);
            streams.Add(stream);
        });

        await Store.SetAsync("large", new byte[Megabyte]);
        var lengths = await WhileWritingAsync(Task.WhenAll(streams.Select(SkipLineAsync)));

        Assert.All(lengths, length => Assert.InRange(length, Megabyte * 4 / 3, Megabyte * 3 / 2));
        await AssertUnharmedAsync();
    }

    /// <summary>Regression: the process aborted at 40 ranges.</summary>
    [Theory]
    [InlineData("range", 40, 100_000)]
    [InlineData("range", 400, 100_000)]
    [InlineData("range", 400, 1_000)]
    [InlineData("transaction", 400, 1_000)]
    [InlineData("json", 400, 100_000)]
    public async Task Reads_of_20_MB_at_once_are_each_answered_or_rejected(string kind, int reads, int valueBytes)
    {
        var keys = 20 * Megabyte / valueBytes;
        await FillAsync(keys, valueBytes);
        var connections = Connect(40);
        var range = new RangeRequest { Key = Stubs.Bytes("key"), RangeEnd = Stubs.EndOf("key") };
        var transaction = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };

        var outcomes = await WhileWritingAsync(Task.WhenAll(Enumerable.Range(0, reads).Select(number => kind switch
        {
            "json" => ReadJsonAsync(connections[0]),
            "range" => ReadAsync(connections[number % connections.Count], "Range", range),
            _ => ReadAsync(connections[number % connections.Count], "Txn", transaction),
        })));

        using var client = new Stubs(Url);
        var parsed = (await client.Kv.TxnAsync(transaction)).Responses[0].ResponseRange;
        Assert.Equal((keys, keys), (parsed.Count, parsed.Kvs.Count(pair => pair.Value.Length == valueBytes)));
        await AssertSomeAnsweredAsync(outcomes);

        async Task<bool> ReadAsync(HttpClient connection, string method, IMessage request)
        {
            using var call = await UnbufferedCall.StartAsync(connection, $"{Url}/etcdserverpb.KV/{method}", request);
            var size = await call.SkipAsync();
            Assert.Null(await call.SkipAsync());
            Assert.Equal(size > 20 * Megabyte ? null : "etcdserver: too many requests", call.Error);
            return size is not null;
        }

        async Task<bool> ReadJsonAsync(HttpClient http)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{Url}/v3/kv/range");
            request.Content = JsonContent.Create(new { key = range.Key.ToBase64(), range_end = range.RangeEnd.ToBase64() });
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            await response.Content.CopyToAsync(Stream.Null);
            var isAnswered = response.StatusCode != HttpStatusCode.TooManyRequests;
            Assert.True(!isAnswered || response.Content.Headers.ContentLength > 20 * Megabyte, $"{response}");
            return isAnswered;
        }
    }

    [Fact]
    public async Task Clients_that_list_20_MB_at_once_are_each_answered_or_rejected()
    {
        await FillAsync(keys: 20, Megabyte);
        var clients = Enumerable.Range(0, 60).Select(_ => Cluster.Session.To(Cluster.Contacts)).ToList();

        var outcomes = await WhileWritingAsync(Task.WhenAll(clients.Select(async client =>
        {
            try
            {
                Assert.Equal(20, await client.KeyValue.ListAsync("key").CountAsync());
                return true;
            }
            catch (QueryFailedException failure) when (failure.Reason == RejectionReason.Overloaded)
            {
                return false;
            }
        })));

        await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        await AssertSomeAnsweredAsync(outcomes);
    }

    [Fact]
    public async Task Writes_that_return_a_large_value_to_a_paused_client_do_not_exhaust_the_heap()
    {
        await Store.SetAsync("large", new byte[Megabyte]);
        var connection = Connect(1)[0];
        var put = new RequestOp { RequestPut = Stubs.PutOf("small") };
        var read = new RequestOp { RequestRange = new() { Key = Stubs.Bytes("large") } };
        var transaction = new TxnRequest { Success = { put, read } };

        var calls = await WhileWritingAsync(Task.WhenAll(
            Enumerable.Range(0, 1_000).Select(_ => UnbufferedCall.StartAsync(connection, $"{Url}/etcdserverpb.KV/Txn", transaction))));

        // A client repeats a rejected write, so none that was applied may look like one.
        await Task.WhenAll(calls.Select(call => call.SkipAsync()));
        var applied = (await Store.GetAsync("small"))!.Version;
        Assert.Equal(1_000 - applied, calls.Count(call => call.Error == "etcdserver: too many requests"));
        await AssertUnharmedAsync();
    }

    /// <summary>Regression: each waiter downloaded the whole queue, and ten times the waiters took nine times the memory.</summary>
    [Fact]
    public async Task Ten_times_the_waiters_of_a_lock_take_their_client_little_more_memory()
    {
        var few = await PeakOfAsync(200);
        var many = await PeakOfAsync(2_000);

        Output.WriteLine($"200 waiters: {few >> 20} MiB; 2,000 waiters: {many >> 20} MiB");
        Assert.InRange(many, 0, few * 3 / 2);
        await AssertUnharmedAsync();

        async Task<long> PeakOfAsync(int waiters)
        {
            using var client = StartReaders("lock", waiters);
            Assert.True(await client.ExitCodeAsync(Patience) == 0, client.LastLines);
            return long.Parse(client.Lines.Single(line => line.StartsWith("peak ", StringComparison.Ordinal))["peak ".Length..]);
        }
    }

    /// <summary>Reads a document of a JSON stream that has no further one yet, and returns its length.</summary>
    private static async Task<int> SkipLineAsync(Stream stream)
    {
        var buffer = new byte[16 << 10];
        var length = 0;
        int count;
        do
        {
            count = await stream.ReadAtLeastAsync(buffer, 1);
            length += count;
        }
        while (buffer[count - 1] != '\n');

        return length;
    }

    private async Task<List<UnbufferedCall>> WatchAsync(int watchers, int connections, WatchCreateRequest create)
    {
        var all = Connect(connections);
        var calls = new ConcurrentBag<UnbufferedCall>();
        await Parallel.ForAsync(0, watchers, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (number, _) =>
        {
            var request = new WatchRequest { CreateRequest = create };
            var call = await UnbufferedCall.StartAsync(all[number % connections], $"{Url}/etcdserverpb.Watch/Watch", request);
            Assert.NotNull(await call.SkipAsync());
            calls.Add(call);
        });
        return [.. calls];
    }

    private RunningProgram StartReaders(string kind, int count) => new(
        Cluster.Folder, ["dotnet", typeof(ReadersCommand).Assembly.Location, ReadersCommand.Name, kind, $"{count}", .. Cluster.Contacts],
        Limits.ToDictionary(limit => limit.Key, string? (limit) => limit.Value));
}
