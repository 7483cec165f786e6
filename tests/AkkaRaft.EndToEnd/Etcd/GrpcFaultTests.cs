using System.Diagnostics;
using AkkaRaft.EndToEnd.Chaos;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Linearizability;
using Etcdserverpb;
using Grpc.Core;
using Mvccpb;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>What gRPC clients see while nodes fail. AKKARAFT_LONG=1 repeats the faults 10 times.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class GrpcFaultTests(ITestOutputHelper output)
{
    private const string FrequentSnapshots = "akka-raft.snapshot-entries = 50";
    private const long FirstRevision = 2;
    private static readonly int Rounds = Environment.GetEnvironmentVariable("AKKARAFT_LONG") == "1" ? 10 : 1;

    [Fact]
    public async Task Under_kills_and_pauses_the_history_is_linearizable_and_watches_deliver_each_event_once_and_in_order()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(overrides: FrequentSnapshots);
        var clock = Stopwatch.StartNew();
        var urls = cluster.EtcdUrls;
        var availability = new Availability(new FaultLog(() => clock.Elapsed));
        await using var workload = new Workload(i => new GrpcRegisters(urls[i % 3]), 24, seed: 1, () => clock.Elapsed, availability);
        await ProgressAsync(workload);
        List<Task<List<Event>>> watches = [.. urls.Select(url => FollowAsync([url])), FollowAsync(urls)];

        for (var round = 0; round < Rounds; round++)
        {
            await PauseLeaderAsync(cluster, workload);
            await KillLeaderAsync(cluster, workload);
            await PauseLeaderAsync(cluster, workload);
            await cluster.KillAllAsync();
            await RestartAsync(cluster, workload, 0, 1, 2);
        }

        await workload.StopAsync();
        await cluster.SetAsync("end", "");
        var asked = clock.Elapsed;
        var found = await ClusterChecks.ReadAllAsync(cluster);
        Assert.All(workload.Chapters, chapter =>
        {
            chapter.AddFinalReads(found, asked, clock.Elapsed);
            var result = chapter.Judge();
            Assert.True(result.IsLinearizable, result.Explain());
        });

        // Each revision of this workload changes exactly one key.
        var events = await FollowAsync(urls);
        Assert.Equal(events.Select((_, i) => FirstRevision + i), events.Select(change => change.Kv.ModRevision));
        Assert.All(await Task.WhenAll(watches), seen => Assert.Equal(events, seen));
        var values = events.Select(change => change.Kv.Value.ToStringUtf8()).ToLookup(value => value);
        Assert.All(workload.Chapters.SelectMany(chapter => chapter.History.Operations), operation =>
        {
            if (operation.Input is WriteRegister { Value: { } value })
            {
                Assert.InRange(values[value].Count(), operation.IsPending ? 0 : 1, 1);
            }
        });
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        output.WriteLine($"{workload.Succeeded} operations answered, {workload.Indeterminate} indeterminate; {events.Count} events.");
    }

    [Fact]
    public async Task An_isolated_member_ends_watches_that_require_a_leader_and_continues_the_others_after_installing_a_snapshot()
    {
        await using var cluster = TestCluster.Start(
            new TestClusterOptions { WithEtcd = true, WithNetwork = true, Overrides = FrequentSnapshots });
        await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.WaitForEtcdAsync));
        using var isolated = new Stubs(cluster.EtcdUrls[2]);
        var requireLeader = new Metadata { { "hasleader", "true" } };
        using WatchCall patient = isolated.Watch(), strict = isolated.Watch(requireLeader);
        await cluster.SetAsync("k/first", "");
        await patient.CreateAsync("k/", FirstRevision);
        await strict.CreateAsync("unused/");

        foreach (var other in (string[])["node1", "node2"])
        {
            cluster.Network.Break(other, "node3", Network.LinkFault.Half);
            cluster.Network.Break("node3", other, Network.LinkFault.Half);
        }

        var local = new RangeRequest { Key = Bytes("k/first"), Serializable = true };
        await AssertFailsAsync(StatusCode.Unavailable, "etcdserver: no leader", strict.NextAsync());
        await AssertFailsAsync(StatusCode.Unavailable, "etcdserver: no leader", isolated.Kv.RangeAsync(local, requireLeader).ResponseAsync);
        await isolated.Kv.RangeAsync(local);
        var stuckAt = (await cluster.Client.StatusAsync(cluster.Contacts[2])).LastLogIndex;
        var writes = 0;
        await Eventually.IsTrueAsync("the others to discard the entries that node3 needs", async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(key => cluster.SetAsync($"k/{key}", $"{writes++}")));
            await cluster.Session.KeyValue.DeleteAsync("k/0");
            var others = await Task.WhenAll(cluster.Contacts.Take(2).Select(contact => cluster.Client.StatusAsync(contact)));
            return others.All(status => status.LastIncludedIndex > stuckAt);
        });
        var last = (await cluster.Session.KeyValue.SetAsync("k/last", "")).Revision;

        cluster.Network.Heal();

        using var connected = new Stubs(cluster.EtcdUrls[0]);
        using var reference = connected.Watch();
        await reference.CreateAsync("k/", FirstRevision);
        var events = await patient.EventsUpToAsync(last);
        Assert.Equal(events.Select((_, i) => FirstRevision + i), events.Select(change => change.Kv.ModRevision));
        Assert.Equal(await reference.EventsUpToAsync(last), events);
        await cluster.SetAsync("k/live", "");
        Assert.Equal(last + 1, (await patient.NextAsync()).Events[0].Kv.ModRevision);
    }

    private static Task ProgressAsync(Workload workload)
    {
        var goal = workload.Succeeded + 200;
        return Eventually.IsTrueAsync("the clients to make progress", () => Task.FromResult(workload.Succeeded >= goal));
    }

    private static async Task PauseLeaderAsync(TestCluster cluster, Workload workload)
    {
        var leader = await ClusterChecks.LeaderAsync(cluster);
        cluster.Pause(leader);

        // Its clients time out and send new requests, which it must not answer from its old state.
        await ProgressAsync(workload);
        cluster.Resume(leader);
        await ProgressAsync(workload);
    }

    private static async Task KillLeaderAsync(TestCluster cluster, Workload workload)
    {
        var leader = await ClusterChecks.LeaderAsync(cluster);
        await cluster.KillAsync(leader);
        await ProgressAsync(workload);
        await RestartAsync(cluster, workload, leader);
    }

    private static async Task RestartAsync(TestCluster cluster, Workload workload, params int[] nodes)
    {
        Array.ForEach(nodes, node => cluster.StartNode(node));
        await Task.WhenAll(nodes.Select(cluster.WaitForEtcdAsync));
        await ProgressAsync(workload);
    }

    /// <summary>Watches everything up to the key <c>end</c>. If the stream breaks, it resumes on the next member.</summary>
    private static async Task<List<Event>> FollowAsync(IReadOnlyList<string> urls)
    {
        var events = new List<Event>();
        var attempts = 0;
        await Eventually.IsTrueAsync("the last event", async () =>
        {
            using var etcd = new Stubs(urls[attempts++ % urls.Count]);
            using var watch = etcd.Watch();
            try
            {
                var from = events is [.., var last] ? last.Kv.ModRevision + 1 : FirstRevision;
                await watch.CreateAsync(new WatchCreateRequest { RangeEnd = Bytes("\0"), StartRevision = from, PrevKv = true });
                await watch.UntilAsync(response =>
                {
                    events.AddRange(response.Events.TakeWhile(change => change.Kv.Key != Bytes("end")));
                    return response.Events.Any(change => change.Kv.Key == Bytes("end"));
                });
                return true;
            }
            catch (Exception failure) when (IsOutage(failure) || failure is IOException)
            {
                return false;
            }
        }, 3 * Rounds * Patience);
        return events;
    }

    // Only failures of the transport have a DebugException.
    private static bool IsOutage(Exception failure) => failure is RpcException
    {
        Status: { StatusCode: StatusCode.Unavailable or StatusCode.DeadlineExceeded } or { DebugException: not null },
    };

    private sealed class GrpcRegisters(string url) : IRegisters
    {
        private readonly Stubs _etcd = new(url);

        public bool IsRefusal(Exception failure) =>
            failure is RpcException { Status.DebugException: HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } };

        public bool IsIndeterminate(Exception failure) => IsOutage(failure) && !IsRefusal(failure);

        public async Task<RegisterOutput> ExecuteAsync(RegisterInput input)
        {
            var key = Bytes(input.Key);
            var options = new CallOptions(deadline: DateTime.UtcNow.AddSeconds(1));
            switch (input)
            {
                case WriteRegister { Value: { } value }:
                    await _etcd.Kv.PutAsync(new() { Key = key, Value = Bytes(value) }, options);
                    return RegisterOutput.Done;
                case WriteRegister:
                    await _etcd.Kv.DeleteRangeAsync(new() { Key = key }, options);
                    return RegisterOutput.Done;
                case CompareAndSetRegister set:
                    var compare = set.Expected is null
                        ? new Compare { Key = key, Version = 0 }
                        : new Compare { Key = key, Target = Compare.Types.CompareTarget.Value, Value = Bytes(set.Expected) };
                    var put = new RequestOp { RequestPut = new() { Key = key, Value = Bytes(set.Value!) } };
                    var txn = await _etcd.Kv.TxnAsync(new() { Compare = { compare }, Success = { put } }, options);
                    return txn.Succeeded ? RegisterOutput.Done : RegisterOutput.Refused;
                default:
                    var range = await _etcd.Kv.RangeAsync(new() { Key = key }, options);
                    return RegisterOutput.Of(range.Kvs.SingleOrDefault()?.Value.ToStringUtf8());
            }
        }

        public ValueTask DisposeAsync()
        {
            _etcd.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
