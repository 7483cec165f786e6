using Akka.Cluster;
using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A region gets its three voters back, whatever else is wrong, and says what it is waiting for.</summary>
[Trait("Lane", "nightly-repairs")]
public sealed class RepairTests
{
    private const string FullDisk = "akka-raft.min-free-disk = 1000000GiB";

    [Fact]
    public async Task A_node_with_a_full_disk_does_not_block_the_repairs()
    {
        await using var cluster = new RegionCluster(groups: 16) { Configure = (region, _) => region.InitialNodes = 4 };
        await cluster.StartAsync(1, 2, 3, 4);
        await cluster.DepositEverywhereAsync(1);
        var dead = await cluster.IdOfAsync(4);
        cluster.Hocon = FullDisk;
        await cluster.LaunchAsync(5);
        await cluster.AwaitAsync(1, "the fifth node", status => status.Nodes.Count == 5);
        var full = await cluster.IdOfAsync(5);

        await cluster.KillAsync(4);
        await cluster[1].RemoveNodeAsync(dead);

        var repaired = await cluster.AwaitAsync(1, "the repairs", status => IsAtRestWithout(status, dead, full));
        Assert.Equal("its disk is full", repaired.Nodes.Single(node => node.Id == full).Problem);
        Assert.Equal([$"the replicas are not spread evenly: {full}: its disk is full"], repaired.BlockedMoves);
        await cluster.KillAsync(2);
        Assert.All(await cluster.DepositEverywhereAsync(1), balance => Assert.Equal(2m, balance));
    }

    [Fact]
    public async Task A_move_to_a_node_that_dies_is_given_up_although_no_other_node_can_take_it()
    {
        await using var cluster = new RegionCluster(groups: 32);
        cluster.Configure = (region, _) => region.MoveTimeout = TimeSpan.FromSeconds(2);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        await cluster.LaunchAsync(4);
        await cluster.AwaitAsync(1, "a move", status => status.Groups.Any(group => group.IsMoving));
        var dead = await cluster.IdOfAsync(4);

        await cluster.KillAsync(4);

        await cluster.AwaitAsync(1, "the end of the moves", status => status.Groups.All(group => !group.IsMoving));
        await cluster[1].RemoveNodeAsync(dead);
        await cluster.AwaitAsync(1, "the repairs", status => IsAtRestWithout(status, dead));
        Assert.All(await cluster.DepositEverywhereAsync(1), balance => Assert.Equal(2m, balance));
    }

    [Fact]
    public async Task A_working_replica_is_not_deleted_for_one_whose_state_machine_hangs()
    {
        using var gate = new ManualResetEventSlim();
        await using var cluster = new RegionCluster(groups: 1);
        cluster.Configure = (region, _) => region.MoveTimeout = TimeSpan.FromSeconds(3);
        await cluster.StartAsync(1, 2, 3);
        await cluster[1].ProposeAsync("ann", new Block());
        for (var node = 1; node <= 3; node++)
        {
            await cluster[node].QueryAsync("ann", new Balance(), Consistency.LinearizableLocal);
        }

        var removed = await cluster.IdOfAsync(3);
        cluster.Entity = () => new Wallet { Gate = gate };
        await cluster.StartAsync(4);
        try
        {
            await cluster[1].RemoveNodeAsync(removed);

            var status = await cluster.AwaitAsync(
                1, "the wait", each => each.BlockedMoves.Any(wait => wait.Contains("no node can take it")));
            Assert.Equal([removed], status.EntityGroups.Single().Leaving);
            Assert.Equal([await cluster.IdOfAsync(4)], status.EntityGroups.Single().Arriving);
            Assert.Equal(3, status.EntityGroups.Single().WorkingVoters);
        }
        finally
        {
            gate.Set();
        }

        await cluster.AwaitAsync(1, "the end of the move", status => IsAtRestWithout(status, removed));
    }

    [Fact]
    public async Task A_leader_that_cannot_save_the_placement_still_repairs_its_group()
    {
        await using var cluster = new RegionCluster(groups: 8) { Configure = (region, _) => region.InitialNodes = 5 };
        await cluster.StartAsync(1, 2, 3, 4, 5);
        var ids = await Task.WhenAll(Enumerable.Range(1, 5).Select(cluster.IdOfAsync));
        var group = (await cluster.AwaitAsync(1, "a leader", status => status.Groups[1].Leader is not null)).Groups[1];
        var dead = group.Nodes.First(node => node != group.Leader);
        var caller = NodeOf(ids.Except([dead, group.Leader!]).First());
        Directory.CreateDirectory(Path.Combine(cluster.DirectoryOf(NodeOf(group.Leader!)), "placement.tmp"));

        await cluster.KillAsync(NodeOf(dead));
        await cluster[caller].RemoveNodeAsync(dead);

        await cluster.AwaitAsync(caller, "the repairs", status => status.GroupsUsing(dead) == 0);
        await cluster.AwaitLogAsync("the placement cannot be saved");

        int NodeOf(string id) => 1 + Array.IndexOf(ids, id);
    }

    [Fact]
    public async Task A_node_that_starts_with_a_full_disk_is_not_ready_and_its_groups_are_not_healthy()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        await cluster.StopAsync(3);
        cluster.Hocon = FullDisk;

        await cluster.LaunchAsync(3);

        using var over = new CancellationTokenSource();
        var ready = cluster[3].WhenReadyAsync(over.Token);
        await cluster.AwaitAsync(3, "the problems", status =>
        {
            Assert.True(status.Nodes.All(node => node.Problem is null) || status.Groups.All(group => group.WorkingVoters < 3));
            return status.Groups.All(group => group is { Leader: not null, WorkingVoters: 2 } && group.Problem!.Contains("DiskFull"));
        });
        Assert.False(ready.IsCompleted);
        await over.CancelAsync();
    }

    [Fact]
    public async Task Former_ids_of_a_node_without_a_volume_do_not_stop_the_repairs()
    {
        await using var cluster = new RegionCluster(groups: 4);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var lost = await cluster.IdOfAsync(3);
        await cluster.KillAsync(3);
        for (var pod = 4; pod <= 7; pod++)
        {
            await cluster.LaunchAsync(pod);
            await cluster.AwaitAsync(1, $"node {pod}", status => status.Nodes.Count == pod);
            await (pod < 7 ? cluster.KillAsync(pod) : cluster[1].RemoveNodeAsync(lost));
        }

        await cluster.AwaitAsync(1, "the repairs", status => IsAtRestWithout(status, lost));

        await cluster.KillAsync(2);
        Assert.All(await cluster.DepositEverywhereAsync(7), balance => Assert.Equal(2m, balance));
    }

    [Fact]
    public async Task An_upgrade_by_replacement_moves_the_data_and_the_status_shows_each_removal_at_once()
    {
        await using var cluster = new RegionCluster(groups: 4);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var former = await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.IdOfAsync));
        cluster.Entity = () => new ListedWallet();
        await cluster.StartAsync(4, 5, 6);

        foreach (var id in former)
        {
            await cluster[4].RemoveNodeAsync(id);
            Assert.Equal(RegionNodeState.Removed, (await cluster[4].StatusAsync()).Nodes.Single(node => node.Id == id).State);
        }

        await cluster.AwaitAsync(4, "the moves", status => IsAtRestWithout(status, former));
        await cluster.KillAsync(1, 2, 3);
        await Eventually.IsTrueAsync("the upgrade", async () => (await cluster.BalancesAsync(4)).All(sum => sum == ListedWallet.Bonus + 1));
    }

    [Fact]
    public async Task The_only_upgraded_node_can_be_replaced_by_one_with_the_old_rules()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.LaunchAsync(1);
        await cluster.LaunchAsync(2);
        cluster.Entity = () => new ListedWallet();
        await cluster.StartAsync(3);
        var upgraded = await cluster.IdOfAsync(3);
        cluster.Entity = () => new Wallet();
        await cluster.StartAsync(4);

        await cluster[4].RemoveNodeAsync(upgraded);

        await cluster.AwaitAsync(4, "the moves", status => IsAtRestWithout(status, upgraded));
    }

    [Fact]
    public async Task A_removed_node_that_returns_after_it_was_forgotten_gets_no_replicas()
    {
        await using var cluster = new RegionCluster(groups: 4);
        cluster.Configure = (region, _) => (region.InitialNodes, region.ReplaceAfter) = (4, TimeSpan.FromSeconds(2));
        await cluster.StartAsync(1, 2, 3, 4);
        var removed = await cluster.IdOfAsync(4);
        await cluster[1].RemoveNodeAsync(removed);
        await cluster.StopAsync(4);
        await cluster.AwaitAsync(1, "the node to be forgotten", status => status.Nodes.Count == 3);
        await cluster[1].RemoveNodeAsync(removed);

        await cluster.LaunchAsync(4);

        var status = await cluster.AwaitAsync(1, "its return", status => status.Nodes.Count == 4);
        Assert.Equal(RegionNodeState.Removed, status.Nodes.Single(node => node.Id == removed).State);
    }

    [Fact]
    public async Task A_planner_that_Akka_Cluster_has_downed_still_adds_new_nodes()
    {
        await using var cluster = new RegionCluster(groups: 1);
        cluster.Configure = (region, _) => region.BalanceLeadersAfter = TimeSpan.Zero;
        await cluster.StartAsync(1, 2, 3);
        var status = await cluster.AwaitAsync(1, "the preferred planner", each => each.Groups[0].Leader == each.Groups[0].Nodes[0]);
        var ids = await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.IdOfAsync));
        var planner = 1 + Array.IndexOf(ids, status.Groups[0].Leader);
        var downed = Cluster.Get(cluster.SystemOf(planner));
        var member = Cluster.Get(cluster.SystemOf((planner % 3) + 1));
        await Eventually.IsTrueAsync("three members", () => member.State.Members.Count(each => each.Status == MemberStatus.Up) == 3);
        downed.Down(downed.SelfAddress);
        await Eventually.IsTrueAsync("the downing", () => downed.IsTerminated);

        cluster.Joins = false;
        await cluster.LaunchAsync(4);
        Cluster.Get(cluster.SystemOf(4)).Join(member.SelfAddress);

        await cluster.AwaitAsync(planner, "the new node", each => each.Nodes.Count == 4);
    }

    [Fact]
    public async Task A_group_with_two_voters_is_not_healthy_and_the_status_says_what_the_repair_waits_for()
    {
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        var dead = await cluster.IdOfAsync(3);

        await cluster.KillAsync(3);

        await cluster.DepositEverywhereAsync(1);
        await cluster.AwaitHealthAsync(1, HealthStatus.Degraded, "group 1 has 2 of 3 working voters");
        var status = await cluster.AwaitAsync(1, "leaders", status => status.Groups.All(group => group.WorkingVoters == 2));
        Assert.All(status.Groups, group => Assert.Equal($"it has 2 of 3 working voters: {dead} is unreachable", group.Problem));
        Assert.Equal(
            [$"an unreachable node is replaced after ReplaceAfter (00:10:00), or when you remove it: {dead}"], status.BlockedMoves);
    }

    [Fact]
    public async Task A_restarted_node_is_not_ready_while_one_of_its_replicas_has_not_caught_up()
    {
        using var gate = new ManualResetEventSlim();
        await using var cluster = new RegionCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.StopAsync(3);
        await cluster[1].ProposeAsync("ann", new Block());
        await cluster[1].ProposeAsync("ann", new Deposit(1m));
        cluster.Entity = () => new Wallet { Gate = gate };

        await cluster.LaunchAsync(3);
        var ready = cluster[3].WhenReadyAsync();
        try
        {
            await cluster.AwaitAsync(1, "the lag", status => status.Groups.Any(group => $"{group.Problem}".Contains("ApplyLagging")));
            Assert.False(ready.IsCompleted);
            await cluster.AwaitHealthAsync(3, HealthStatus.Unhealthy, "1 of its replicas have not caught up");
        }
        finally
        {
            gate.Set();
        }

        await ready.WaitAsync(Eventually.Timeout);
        Assert.Equal(1m, await cluster[3].QueryAsync("ann", new Balance(), Consistency.Local));
    }

    private static bool IsAtRestWithout(RegionStatus status, params string[] nodes) =>
        status.Groups.All(group => group is { IsMoving: false, Problem: null } && !group.Nodes.Intersect(nodes).Any());
}
