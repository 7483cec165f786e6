using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Leases of Akka.Coordination that node processes keep for a system outside the cluster.</summary>
[Trait("Lane", "nightly-kills")]
public sealed class LeaseHolderTests
{
    [Fact]
    public async Task A_lease_outlives_its_leaders_that_are_killed_while_it_is_renewed()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("ready", "yes");
        using var holder = StartSystem(cluster);
        using var other = StartSystem(cluster);
        var lost = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = LeaseOf(holder, "holder");
        var wanted = LeaseOf(other, "other");
        Assert.True(await held.Acquire(lost.SetResult));

        for (var round = 0; round < 5; round++)
        {
            // The renewals are so close together that one is in flight at the kill.
            var leader = await ClusterChecks.LeaderAsync(cluster);
            await cluster.KillAsync(leader);
            await Eventually.IsTrueAsync("the other owner to hear that the lease is taken", () => IsTakenAsync(wanted));
            Assert.True(held.CheckLease());
            cluster.StartNode(leader);
            await Eventually.IsTrueAsync(
                "the killed node back in the cluster",
                async () => (await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[leader].Contact))?.Leader is not null);
        }

        Assert.False(lost.Task.IsCompleted);
        Assert.True(await held.Release());
        Assert.True(await wanted.Acquire());
    }

    [Fact]
    public async Task A_holder_loses_its_lease_to_an_empty_cluster_and_does_not_acquire_it_there()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("ready", "yes");
        using var holder = StartSystem(cluster, "heartbeat-timeout = 3s, max-clock-drift = 0.3");
        var lost = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = LeaseOf(holder, "holder");
        Assert.True(await held.Acquire(lost.SetResult));

        await cluster.KillAllAsync();
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            await cluster.LoseDiskAsync(node);
        }

        await lost.Task.WaitAsync(Eventually.Timeout);
        await ClusterChecks.LeaderAsync(cluster);
        var failure = await Assert.ThrowsAsync<LeaseException>(() => held.Acquire());
        Assert.Equal(Core.RejectionReason.WrongCluster, Assert.IsType<QueryFailedException>(failure.InnerException).Reason);
    }

    [Fact]
    public async Task A_lease_that_no_node_can_renew_is_lost_by_its_holder_before_another_acquires_it()
    {
        await using var cluster = TestCluster.Start();
        await cluster.SetAsync("ready", "yes");
        using var holder = StartSystem(cluster, "heartbeat-timeout = 3s, max-clock-drift = 0.3");
        using var other = StartSystem(cluster);
        var lost = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = LeaseOf(holder, "holder");
        var wanted = LeaseOf(other, "other");
        Assert.True(await held.Acquire(lost.SetResult));

        await cluster.KillAllAsync();
        Assert.IsType<LeaseException>(await lost.Task.WaitAsync(TimeSpan.FromSeconds(60)));
        Assert.False(held.CheckLease());

        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            cluster.StartNode(node);
        }

        await Eventually.IsTrueAsync("the other owner to acquire the lease", async () => await TryAcquireAsync(wanted) == true);
        Assert.False(await held.Acquire());
    }

    private static async Task<bool> IsTakenAsync(Lease lease) => await TryAcquireAsync(lease) switch
    {
        true => throw new InvalidOperationException($"{lease} was acquired though another owner holds it."),
        false => true,
        null => false,
    };

    /// <summary>Whether the lease was acquired, or null if the cluster did not answer in time.</summary>
    private static async Task<bool?> TryAcquireAsync(Lease lease)
    {
        try
        {
            return await lease.Acquire();
        }
        catch (LeaseTimeoutException)
        {
            return null;
        }
    }

    private static Lease LeaseOf(ActorSystem system, string owner) =>
        LeaseProvider.Get(system).GetLease("job", RaftLease.ConfigPath, owner);

    private static ActorSystem StartSystem(TestCluster cluster, string settings = "") => ActorSystem.Create(
        "app",
        ConfigurationFactory.ParseString(
            $$"""
            akka { stdout-loglevel = OFF, loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            akka.coordination.lease.raft {
              heartbeat-timeout = 20s, heartbeat-interval = 20ms
              contact-points = [{{string.Join(", ", cluster.Contacts.Select(contact => $"\"{contact}\""))}}]
              {{settings}}
            }
            """).WithRaftLease());
}
