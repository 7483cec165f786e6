using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static AkkaRaft.Sharding.Tests.DowningCluster;

namespace AkkaRaft.Sharding.Tests;

/// <summary>With <c>WithRaftDowning</c>, nobody calls <c>Cluster.Down</c>, and no host with replicas ends.</summary>
[Trait("Lane", "nightly-repairs")]
public sealed class DowningTests : IAsyncLifetime
{
    private const string Advice = "Restart it once Raft is ready on all nodes";

    private DowningCluster Nodes { get; } = new();

    private TestHosts Hosts => Nodes.Hosts;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Nodes.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_front_end_ends_after_all_data_nodes_have_restarted_and_then_joins_them(bool crash)
    {
        await Nodes.StartAsync(1, 2, 3, FrontEnd);

        await (crash ? Hosts.KillAsync(1, 2, 3) : Hosts.StopAsync(1, 2, 3));
        await Nodes.LaunchAsync(1, 2, 3);

        await Nodes.AwaitEndAsync(FrontEnd);
        await Hosts.KillAsync(FrontEnd);
        await Nodes.StartAsync(FrontEnd);
        await Nodes.DepositEverywhereAsync(FrontEnd);
    }

    [Fact]
    public async Task With_a_node_that_never_returns_a_rolling_restart_works_and_a_new_node_is_admitted()
    {
        await Nodes.StartAsync(1, 2, 3);
        await Hosts.KillAsync(3);
        await Nodes.AwaitMembersAsync(1, 2);

        await Hosts.StopAsync(2);
        await Nodes.StartAsync(2);
        await Nodes.DepositEverywhereAsync(2);
        await Hosts.StopAsync(1);
        await Nodes.StartAsync(1);

        await Nodes.LaunchAsync(4);
        await Nodes.AwaitMembersAsync(1, 2, 4);
        await Eventually.IsTrueAsync("node 4 to be placed", async () => (await Nodes[1].StatusAsync()).Nodes.Count == 4);
        await Nodes[1].RemoveNodeAsync(Nodes.AddressOf(3));
        await Hosts.KillAsync(2);
        await Nodes.StartAsync(2);
        await Nodes.DepositEverywhereAsync(4);
    }

    [Fact]
    public async Task Three_of_five_nodes_remain_members_if_two_become_unreachable_one_after_the_other()
    {
        // Akka's default downs all members only if it sees the second failure in the last quarter of stable-after. The timing here aims at
        // that, but cannot ensure it, so check the setting too.
        await Nodes.StartAsync(1, 2, 3, 4, 5);
        var resolver = Nodes.ClusterOf(1).System.Settings.Config.GetConfig("akka.cluster.split-brain-resolver");
        Assert.Equal("off", resolver.GetString("down-all-when-unstable"));
        Assert.Equal(Role, resolver.GetString("keep-majority.role"));

        await Hosts.KillAsync(5);
        await Eventually.IsTrueAsync("node 5 to be unreachable", () => Nodes.ClusterOf(1).State.Unreachable.Count > 0);
        await Hosts.KillAsync(4);

        await Nodes.AwaitMembersAsync(1, 2, 3);
        await Nodes.StartAsync(4, 5);
        await Nodes.DepositEverywhereAsync(1);
    }

    [Fact]
    public async Task A_minority_whose_groups_have_a_majority_keeps_running_and_serves_all_groups_after_the_partition()
    {
        await Nodes.StartAsync(1, 2, 3, 4, 5);
        var ids = await Task.WhenAll(IdOfAsync(4), IdOfAsync(5));
        await Eventually.IsTrueAsync("a group on both 4 and 5", async () => await Nodes[4].StatusAsync() is var status
            && status.Groups.All(group => !group.IsMoving) && status.Groups.Any(group => ids.All(group.Nodes.Contains)));

        Nodes.Isolate(4, 5);
        await Nodes.AwaitDownedAsync(4);
        await Nodes.AwaitDownedAsync(5);
        await Nodes.AwaitMembersAsync(1, 2, 3);
        Nodes.Heal();

        await Nodes.DepositEverywhereAsync(4);
        await Hosts.StopAsync(5);
        await Nodes.LaunchAsync(5);
        await Nodes.AwaitMembersAsync(1, 2, 3, 5);
        await Nodes.DepositEverywhereAsync(4);
        Assert.False(Nodes.HasEnded(4));
    }

    [Fact]
    public async Task A_minority_without_such_a_group_keeps_running_and_is_admitted_after_the_restart_that_it_asks_for()
    {
        Nodes.DowningRole = null;
        Nodes.RegionRole = null;
        await Nodes.StartAsync(1, 2, 3);
        var id = await IdOfAsync(3);
        using var meter = new RegionMeter(id);

        Nodes.Isolate(3);
        await Nodes.AwaitMembersAsync(1, 2);
        await Nodes.AssertOutlivesDowningAsync(3);
        Nodes.Heal();

        await Nodes.DepositEverywhereAsync(3);
        await Nodes.AwaitHealthAsync(3, HealthStatus.Degraded, Advice);
        Assert.Equal(1, meter.Sum("raft.region.problems_by_kind", "downed"));
        await Eventually.IsTrueAsync(
            "only node 3 to have the problem",
            async () => (await Nodes[1].StatusAsync()).Nodes.All(node => $"{node.Problem}".Contains(Advice) == (node.Id == id)));

        await Hosts.StopAsync(3);
        await Nodes.StartAsync(3);
        await Nodes.AwaitHealthAsync(3, HealthStatus.Healthy);
    }

    [Fact]
    public async Task The_survivor_of_two_lost_disks_has_all_groups_in_its_backup_and_recovers_them()
    {
        await Nodes.StartAsync(1, 2, 3);
        await Nodes.DepositEverywhereAsync(3);
        await Nodes.AwaitHealthAsync(3, HealthStatus.Healthy);
        string[] lost = [await IdOfAsync(1), await IdOfAsync(2)];
        await Nodes.LoseAsync(1, 2);
        await Nodes.AssertOutlivesDowningAsync(3);

        var backup = await Nodes[3].BackupAsync(Stream.Null, NoQuorumPolicy.UseSurvivor);

        Assert.Equal(Enumerable.Range(0, Groups), backup.FromSurvivor);
        await Nodes.LaunchAsync(1, 2);
        await Eventually.IsTrueAsync("the new nodes", async () => (await Nodes[3].ViewAsync(default)).Reachable.Count == 3);
        await Nodes[3].RecoverAsync(lost);
        await Nodes.DepositEverywhereAsync(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_survivor_refuses_a_node_that_returns_with_an_old_disk(bool restartsFirst)
    {
        await Nodes.StartAsync(1, 2, 3);
        await Nodes.DepositEverywhereAsync(1);
        await Hosts.StopAsync(3);
        Folders.Copy(Hosts.PathOf("node3"), Hosts.PathOf("old"));
        await Nodes.StartAsync(3);

        // Node 3 must write these deposits, and its request for the status tells node 2 that it has.
        await Hosts.KillAsync(1);
        await Nodes.DepositEverywhereAsync(3);
        await Nodes[3].StatusAsync();
        await Nodes.LoseAsync(3);
        await Nodes.AssertOutlivesDowningAsync(2);
        if (restartsFirst)
        {
            await Hosts.KillAsync(2);
            await Nodes.LaunchAsync(2);
        }

        Directory.Move(Hosts.PathOf("old"), Hosts.PathOf("node3"));
        await Nodes.LaunchAsync(3);

        Assert.Equal(1, await Hosts[3].ExitCode);
        Assert.Contains("it is an outdated copy", File.ReadAllText(Path.Combine(Hosts.PathOf("node3"), "banned")));
    }

    [Fact]
    public async Task A_new_node_gets_replicas_although_no_Akka_Cluster_can_form_without_the_downed_first_seed()
    {
        Nodes.BalanceLeadersAfter = TimeSpan.FromHours(1);
        await Nodes.StartAsync(1, 2, 3);
        await Hosts.KillAsync(3);
        await Nodes.LoseAsync(2);
        await Nodes.AwaitDownedAsync(1);
        await Nodes.LaunchAsync(3);

        // The planner must be the node that is waiting to join.
        await Nodes[3].WhenReadyAsync().WaitAsync(Eventually.Timeout);
        await Nodes[3].CreateClient(RegionGroup.Placement).TransferLeadershipAsync(await PlacementReplicaOfAsync(3));
        await Nodes.LaunchAsync(2);

        await Nodes[2].WhenReadyAsync().WaitAsync(Eventually.Timeout);
        Assert.Empty(Nodes.ClusterOf(2).State.Members);
        await Nodes.DepositEverywhereAsync(2);
    }

    [Fact]
    public async Task A_front_end_with_a_single_group_keeps_running_too_and_reports_the_problem()
    {
        Nodes.FrontEndHasServer = true;
        await Nodes.StartAsync(1, 2, 3, FrontEnd);

        Nodes.Isolate(FrontEnd);
        await Nodes.AssertOutlivesDowningAsync(FrontEnd);

        await Nodes.AwaitHealthAsync(FrontEnd, HealthStatus.Degraded, Advice);
        Assert.Equal(1m, await Hosts[FrontEnd].Client.ProposeAsync(new Deposit(1m)));
    }

    [Fact]
    public async Task A_node_that_has_missed_its_removal_learns_of_it_and_keeps_its_replicas_running()
    {
        // Like a frozen process, node 3 decides nothing during the partition.
        await Nodes.LaunchAsync(1, 2);
        Nodes.Hocon = "akka.cluster.split-brain-resolver.stable-after = 1h";
        await Nodes.StartAsync(3);

        Nodes.Isolate(3);
        await Nodes.AwaitMembersAsync(1, 2);
        Nodes.Heal();

        await Nodes.AwaitDownedAsync(3);
        await Hosts.KillAsync(2);
        await Nodes.DepositEverywhereAsync(1);
    }

    [Theory]
    [InlineData(1, Role, "akka.cluster.downing-provider-class = \"\"", "akka.cluster.downing-provider-class")]
    [InlineData(1, Role, "akka.cluster.run-coordinated-shutdown-when-down = on", "run-coordinated-shutdown-when-down")]
    [InlineData(1, "other", "", "akka.cluster.roles")]
    [InlineData(1, Role, "", "Set it to 'data'")]
    [InlineData(FrontEnd, null, "", "runs no region")]
    public async Task A_setting_that_would_defeat_it_stops_the_start(int node, string? role, string hocon, string words)
    {
        Nodes.DowningRole = role;
        Nodes.RegionRole = null;
        Nodes.Hocon = hocon;

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => Nodes.LaunchAsync(node));

        Assert.Contains(words, refusal.Message);
    }

    private async Task<ServerId> PlacementReplicaOfAsync(int node)
    {
        var view = await Nodes[node].ViewAsync(default);
        return view.Map![RegionGroup.Placement].On(view.Self)!.Value.Name;
    }

    private async Task<string> IdOfAsync(int node) => (await Nodes[node].StatusAsync()).Node;
}
