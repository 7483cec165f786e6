using Akka.Actor;
using Akka.Cluster;
using AkkaRaft.Sharding.Node;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Nodes come and go. The end-to-end tests do the same with processes, more groups and load.</summary>
public sealed class NodeTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    [Trait("Lane", "nightly-repairs")]
    public async Task A_node_that_is_downed_or_leaves_takes_no_data_with_it_and_returns_without_Akka_Cluster()
    {
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, _) => region.InitialNodes = 4;
        await cluster.StartAsync(1, 2, 3, 4);
        await cluster.DepositEverywhereAsync(1);
        var before = await cluster[1].StatusAsync();
        var leaving = await cluster.IdOfAsync(4);

        // The leaving node is notified that every member is removed.
        await cluster.StopAsync(4);
        await cluster.DepositEverywhereAsync(1);
        var address = Cluster.Get(cluster.SystemOf(3)).SelfAddress;
        await cluster.KillAsync(3);
        Cluster.Get(cluster.SystemOf(1)).Down(address);
        await Eventually.IsTrueAsync("the removal", () => Task.FromResult(Cluster.Get(cluster.SystemOf(1)).State.Members.Count == 2));
        cluster.Joins = false;
        await cluster.StartAsync(3, 4);

        Assert.All(await cluster.DepositEverywhereAsync(4), balance => Assert.Equal(3m, balance));
        var after = await cluster[4].StatusAsync();
        Assert.Equal(leaving, after.Node);
        Assert.Equal(before.Groups.Select(group => group.Nodes.Order()), after.Groups.Select(group => group.Nodes.Order()));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_stopping_node_hands_over_before_it_leaves_the_Akka_Cluster()
    {
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, _) => region.BalanceLeadersAfter = TimeSpan.Zero;
        await cluster.StartAsync(1, 2, 3);
        var stopping = await cluster.IdOfAsync(3);
        await cluster.AwaitAsync(1, "leaders on node 3", status => status.LeadersOn(stopping) >= 2);
        RegionStatus? whenLeaving = null;
        var shutdown = CoordinatedShutdown.Get(cluster.SystemOf(3));
        var region = cluster[3];
        shutdown.AddTask(CoordinatedShutdown.PhaseClusterExiting, "look", async () =>
        {
            whenLeaving = await region.StatusAsync();
            return Akka.Done.Instance;
        });

        await cluster.StopAsync(3);

        Assert.Equal(0, whenLeaving!.LeadersOn(stopping));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_node_hands_over_as_soon_as_its_host_begins_to_stop_and_still_serves_the_open_requests()
    {
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, _) => region.BalanceLeadersAfter = TimeSpan.Zero;
        await cluster.StartAsync(1, 2, 3);
        var third = await cluster.IdOfAsync(3);
        await cluster.AwaitAsync(1, "leaders on node 3", status => status.LeadersOn(third) >= 2);
        var drained = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Drained = drained.Task;

        var stopping = cluster.Hosts[3].StopAsync();
        try
        {
            await cluster.AwaitAsync(1, "other leaders", status => status.Groups.All(group => (group.Leader ?? third) != third));
            Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(1m, balance));
            Assert.False(stopping.IsCompleted);
        }
        finally
        {
            drained.SetResult();
            await stopping;
        }
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_node_that_has_handed_over_takes_no_leadership_back()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        var stopping = await cluster.IdOfAsync(3);
        var group = cluster[1].ClientOf(0);
        var replica = (await group.StatusAsync(stopping)).Server;

        await cluster.SystemOf(3).ActorSelection("/user/raft-region-wallets/node").Ask<Akka.Done>(new HandOver(), Timeout);

        var refusal = await Assert.ThrowsAnyAsync<RaftRequestException>(() => group.TransferLeadershipAsync(replica));
        Assert.Contains($"{replica} has not become leader", refusal.Message);
        Assert.Equal(0, (await cluster[3].StatusAsync()).LeadersOn(stopping));
    }

    [Fact]
    [Trait("Lane", "nightly-repairs")]
    public async Task A_node_that_cannot_hand_over_stops_waiting_before_the_phase_ends()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        using var gate = new ManualResetEventSlim();
        cluster.Freeze(3, gate);

        var stopped = cluster.StopAsync(3);

        await Eventually.IsTrueAsync("the warning", () => Task.FromResult(cluster.Log.Any(line => line.Contains("without waiting"))));
        gate.Set();
        await stopped;
        Assert.Equal(1m, Assert.Single(await cluster.DepositEverywhereAsync(1)));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_subscription_fails_when_its_node_stops()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        await cluster[1].ProposeAsync("ann", new Deposit(1m));
        await using var events = cluster[3].SubscribeAsync<Deposited>("ann", after: 0).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        var next = events.MoveNextAsync().AsTask();

        await cluster.KillAsync(3);

        await Eventually.IsTrueAsync("the failure", () => Task.FromResult(next.IsFaulted));
    }

    /// <summary>After a pause, Akka's scheduler delivers all missed ticks at once. The scheduler of the event loop does not.</summary>
    [Theory]
    [Trait("Lane", "nightly-repairs")]
    [InlineData("Akka.Actor.HashedWheelTimerScheduler, Akka")]
    [InlineData("AkkaRaft.Transport.DeadlineScheduler, AkkaRaft")]
    public async Task The_groups_of_a_paused_node_move_on_and_it_catches_up(string scheduler)
    {
        await using var cluster = new RegionCluster { Hocon = $"akka.scheduler.implementation = \"{scheduler}\"" };
        await cluster.StartAsync(1, 2, 3);
        var paused = await cluster.IdOfAsync(3);
        await cluster.AwaitAsync(1, "a leader on node 3", status => status.LeadersOn(paused) > 0);
        using var gate = new ManualResetEventSlim();
        cluster.Freeze(3, gate);

        await cluster.DepositEverywhereAsync(1);
        gate.Set();
        await cluster.KillAsync(2);

        Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(2m, balance));
    }

    [Fact]
    [Trait("Lane", "nightly-repairs")]
    public async Task A_new_node_gets_its_share_through_snapshots_and_a_removed_one_keeps_nothing()
    {
        await using var cluster = new RegionCluster { Hocon = "akka-raft.snapshot-entries = 10" };
        cluster.Configure = (region, _) => region.BalanceLeadersAfter = TimeSpan.Zero;
        await cluster.StartAsync(1, 2, 3);
        for (var round = 0; round < 40; round++)
        {
            await cluster.DepositEverywhereAsync(1);
        }

        var first = await cluster.IdOfAsync(1);
        var tooFew = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster[2].RemoveNodeAsync(first));
        Assert.Contains("Start another node first", tooFew.Message);

        await cluster.StartAsync(4);
        await cluster.AwaitAsync(4, "an even placement", status => status.Nodes.Count == 4 && IsEven(status, replicas: 6, leaders: 2));
        await cluster[2].RemoveNodeAsync(first);
        await cluster.AwaitAsync(4, "the moves", status => status.Groups.All(group => !group.IsMoving && !group.Nodes.Contains(first)));

        var folder = Path.Combine(cluster.DirectoryOf(1), "groups");
        await Eventually.IsTrueAsync("the deletion", () => Task.FromResult(Directory.GetDirectories(folder).Length == 0));
        await cluster.KillAsync(1, 2);
        Assert.All(await cluster.BalancesAsync(4), balance => Assert.Equal(40m, balance));
    }

    [Fact]
    [Trait("Lane", "nightly-repairs")]
    public async Task A_node_that_has_lost_its_disk_is_a_new_node_and_the_old_one_is_replaced_after_the_delay()
    {
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, _) => region.ReplaceAfter = TimeSpan.FromSeconds(3);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var lost = await cluster.IdOfAsync(3);

        await cluster.KillAsync(3);
        Directory.Move(cluster.DirectoryOf(3), cluster.DirectoryOf(4));
        await cluster.StartAsync(3);

        await cluster.AwaitAsync(3, "the repair", status => status.Nodes.All(node => node.Id != lost) && IsEven(status, replicas: 8));
        await cluster.KillAsync(2);
        Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(2m, balance));

        // The old disk comes back elsewhere. Its replicas have names that no group knows any longer.
        await cluster.LaunchAsync(4);
        var folder = Path.Combine(cluster.DirectoryOf(4), "groups");
        await Eventually.IsTrueAsync(
            "the old replicas to be deleted", () => Task.FromResult(Directory.GetDirectories(folder).All(each => !IsFounder(each))));
        Assert.All(await cluster.BalancesAsync(4), balance => Assert.Equal(2m, balance));

        static bool IsFounder(string replica) => Path.GetExtension(replica) is ".1" or ".2" or ".3";
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task An_upgrade_migrates_the_old_entities_and_the_new_ones_alike()
    {
        await using var cluster = new RegionCluster(groups: 2) { Hocon = "akka-raft.snapshot-entries = 5" };
        await cluster.StartAsync(1, 2, 3);
        for (var round = 0; round < 10; round++)
        {
            await cluster[1].ProposeAsync("old", new Deposit(1m));
        }

        cluster.Entity = () => new ListedWallet();
        foreach (var node in new[] { 3, 2, 1 })
        {
            Assert.Equal(10m, await cluster[1].QueryAsync("old", new Balance()));
            await cluster.KillAsync(node);
            await cluster.StartAsync(node);
        }

        await Eventually.IsTrueAsync("the new version", async () => (await cluster.BalancesAsync(1)).All(sum => sum == ListedWallet.Bonus));
        for (var round = 1; round <= 10; round++)
        {
            Assert.Equal(ListedWallet.Bonus + round, await cluster[2].ProposeAsync("new", new Deposit(1m)));
        }

        await cluster.KillAsync(1, 2, 3);
        await cluster.StartAsync(1, 2, 3);
        Assert.Equal(ListedWallet.Bonus + 10m, await cluster[3].QueryAsync("old", new Balance()));
        Assert.Equal(ListedWallet.Bonus + 10m, await cluster[3].QueryAsync("new", new Balance()));
    }

    private static bool IsEven(RegionStatus status, int replicas, int? leaders = null) =>
        status.Groups.All(group => !group.IsMoving && group.Problem is null)
        && status.Nodes.All(node => status.ReplicasOn(node.Id) == replicas && (leaders is null || status.LeadersOn(node.Id) == leaders));
}
