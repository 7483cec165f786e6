using Akka.Coordination;
using Akka.Hosting;
using AkkaRaft.Coordination;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>The lease in users' hosts: in a rolling deployment with Akka.Cluster.Sharding, and next to another state machine.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class LeaseDeploymentTests
{
    private const string Alarm = "This node cannot acquire leases";

    [Fact]
    public async Task Two_deployments_add_the_lease_and_a_node_without_a_majority_then_loses_its_shards()
    {
        await using var cluster = new ShardedCluster();
        await cluster.StartAllAsync(LeaseStage.None);

        foreach (var stage in (LeaseStage[])[LeaseStage.Server, LeaseStage.ServerAndLease])
        {
            for (var node = ShardedCluster.Size - 1; node >= 0; node--)
            {
                await cluster.UpgradeAsync(node, stage);
                Assert.Contains(node, await Task.WhenAll(cluster.AskNewEntities(21)));
            }

            await cluster.UntilStoreIsReadyAsync(0);
        }

        Assert.DoesNotContain(cluster.Errors, error => error.Contains(Alarm));
        Assert.NotEmpty(cluster.Running);
        await Raft.StopAsync(ActorRegistry.For(cluster.SystemOf(1)).Get<Raft>());
        await Raft.StopAsync(ActorRegistry.For(cluster.SystemOf(2)).Get<Raft>());
        await Eventually.IsTrueAsync("all entities to stop", () => Task.FromResult(cluster.Running.IsEmpty));
    }

    [Fact]
    public async Task A_node_that_uses_the_lease_before_the_store_exists_says_what_to_do()
    {
        await using var cluster = new ShardedCluster();
        await cluster.StartAllAsync(LeaseStage.None);
        await cluster.UpgradeAsync(2, LeaseStage.ServerAndLease);

        var requests = cluster.AskNewEntities(21);

        await Eventually.IsTrueAsync("the error", () => Task.FromResult(cluster.Errors.Any(error => error.Contains(Alarm))));
        Assert.Contains("add the servers to all nodes first", Assert.Single(cluster.Errors, error => error.Contains(Alarm)));
        Assert.Contains(requests, request => !request.IsCompletedSuccessfully);
        Assert.DoesNotContain(cluster.Running.Keys, entity => entity.Node == 2);

        await cluster.UpgradeAsync(2, LeaseStage.Server);
        Assert.Contains(2, await Task.WhenAll(cluster.AskNewEntities(21)));
    }

    [Fact]
    public async Task The_lease_uses_a_store_that_is_the_second_state_machine_of_its_host()
    {
        using var folder = new TemporaryFolder();
        var port = Ports.Free(1)[0];
        var timeout = TimeSpan.FromMinutes(1);
        await using var server = new TestHost(akka => akka
            .WithRaftLease(new RaftLeaseOptions { OperationTimeout = timeout })
            .WithRaft<GuestList>(raft => raft.AddMembers($"a=127.0.0.1:{port}").UseFileJournal($"{folder.Path}/guests").ServerId = "a")
            .WithRaft<KeyValueStore>("leases", raft => raft.UseFileJournal($"{folder.Path}/leases")));
        var elsewhere = new RaftLeaseOptions { StateMachine = "leases", OperationTimeout = timeout };
        elsewhere.ContactPoints.Add($"akka.tcp://app@127.0.0.1:{port}");
        await using var other = new TestHost(akka => akka.WithRaftLease(elsewhere).AddHocon(Raft.ClientConfig, HoconAddMode.Append));
        await server.StartAsync();
        await other.StartAsync();

        Assert.True(await LeaseOf(server, "first").Acquire());
        Assert.False(await LeaseOf(other, "second").Acquire());
        await LeaseOf(server, "first").Release();
        Assert.True(await LeaseOf(other, "second").Acquire());
    }

    private static Lease LeaseOf(TestHost host, string owner) =>
        LeaseProvider.Get(host.System).GetLease("job", RaftLease.ConfigPath, owner);
}
