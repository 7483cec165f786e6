using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;
using Etcdserverpb;
using Grpc.Core;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>What gRPC clients see while nodes fail. The soak test has the kills and pauses.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class GrpcFaultTests
{
    private const string FrequentSnapshots = "akka-raft.snapshot-entries = 50";
    private const long FirstRevision = 2;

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
            cluster.Network.Break(other, "node3", LinkFault.Half);
            cluster.Network.Break("node3", other, LinkFault.Half);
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
            return others.All(status => status.CompactedIndex > stuckAt);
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
}
