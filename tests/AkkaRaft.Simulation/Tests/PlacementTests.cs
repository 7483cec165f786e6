using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Simulation;

/// <summary>Seeds of a region whose replicas move. Long campaigns are run with the program and <c>--regions</c>.</summary>
public class PlacementTests
{
    [Fact]
    public void Every_move_ends_and_every_group_gets_three_voters() => RunSeeds(first: 1, count: 4);

    [Fact]
    [Trait("Lane", "nightly-simulator")]
    public void Seeds_reach_each_kind_of_repair()
    {
        var reached = RunSeeds(first: 1000, count: 100);

        Assert.Superset(new HashSet<string> { "moves given up", "rebuilds", "snapshots received", "return with an old copy" }, reached);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void A_seed_gives_the_same_run_twice()
    {
        List<string> one = [];
        List<string> other = [];

        new PlacementRun(seed: 5, trace: one.Add).Execute();
        new PlacementRun(seed: 5, trace: other.Add).Execute();

        Assert.NotEmpty(one);
        Assert.Equal(one, other);
    }

    [Theory]
    [Trait("Lane", "nightly-mutations")]
    [InlineData(RegionMutation.HidesTrouble, "TargetsCanWork")]
    [InlineData(RegionMutation.HidesStuck, "Liveness")]
    [InlineData(RegionMutation.HidesDamage, "Liveness")]
    [InlineData(RegionMutation.HidesVersion, "TargetsCanWork")]
    [InlineData(RegionMutation.HidesLag, "CaughtUpIsTrue")]
    [InlineData(RegionMutation.ForgetsRemoval, "RemovalIsRemembered")]
    [InlineData(RegionMutation.EndsMovesEarly, "NoVoterIsDeleted")]
    [InlineData(RegionMutation.VotesAtColdStart, "NoLostEntry")]
    [InlineData(RegionMutation.ForgetsCut, "NoLostEntry")]
    public void A_missing_rule_is_found(RegionMutation mutation, string invariant)
    {
        // This stops at the first seed that finds it.
        var broken = Enumerable.Range(1, MutationSeeds.MaxSeeds)
            .Select(seed => new PlacementRun((ulong)seed, mutation).Execute()?.Invariant);

        Assert.True(broken.Any(name => name == invariant), $"No seed up to {MutationSeeds.MaxSeeds} breaks {invariant}.");
    }

    [Fact]
    public void A_leader_with_an_old_placement_does_not_resume_a_move_that_was_given_up() =>
        GiveUpBehindTheLeadersBack(RegionMutation.None);

    /// <summary>The random faults miss this one, because it needs several nodes that miss a placement.</summary>
    [Fact]
    public void Only_the_committed_generation_prevents_that()
    {
        var broken = Assert.Throws<InvariantBrokenException>(() => GiveUpBehindTheLeadersBack(RegionMutation.SkipsGeneration));

        Assert.Equal("NoVoterIsDeleted", broken.Invariant);
    }

    [Fact]
    public void A_founder_votes_although_it_first_starts_after_another_founder_has_been_replaced()
    {
        // This group and the last node have nothing in common with the placement group.
        const int moved = 3;
        var world = new GroupWorld(seed: 1, nodes: 7);
        var (first, replaced, late) = (world.Nodes[3], world.Nodes[4], world.Nodes[5]);
        late.MissesMaps = true;
        world.Run(seconds: 10);
        Commit(world, moved, group => group.Move(group.On(replaced.Disk.Id)!.Value, world.Nodes[^1].Disk.Id));
        Assert.Null(world.Ledger.Map[moved].On(replaced.Disk.Id));

        // No leader is left that could send the late founder its first configuration.
        first.Crash(closesConnections: true);
        world.Run(seconds: 5);
        late.MissesMaps = false;
        world.Run(seconds: 10);

        Assert.Equal(2, world.RunningReplicasOf(moved).Count(replica => replica.Local.Works));
    }

    [Fact]
    public void A_restored_group_activates_no_rules_that_its_other_replicas_lack()
    {
        var world = new GroupWorld(seed: 1, nodes: 3, isRestored: true);
        var restorer = world.Nodes[0];
        restorer.Crash(closesConnections: true);
        restorer.StateMachineVersion = 2;
        restorer.Start();

        world.Run(seconds: 10);

        Assert.All(world.Ledger.Map.Numbers, group => Assert.Equal(3, world.RunningReplicasOf(group).Count(each => each.Local.Works)));
    }

    [Fact]
    public void No_group_raises_its_format_before_the_last_node_of_the_region_is_upgraded()
    {
        var world = new GroupWorld(seed: 1, nodes: 4);
        world.Run(seconds: 5);
        world.Nodes.SkipLast(1).ToList().ForEach(Upgrade);

        Assert.Contains(world.Ledger.Map.Numbers, group => !world.NodesOf(group).Contains(world.Nodes[^1]));
        Assert.Equal([ClusterFormat.Base], Formats());

        Upgrade(world.Nodes[^1]);

        Assert.Equal([ClusterFormat.Latest], Formats());

        IEnumerable<int> Formats() =>
            world.Ledger.Map.Numbers.SelectMany(world.RunningReplicasOf).Select(each => each.Server!.Configuration.Format).Distinct();

        void Upgrade(SimulatedNode node)
        {
            node.Crash(closesConnections: true);
            node.LatestFormat = ClusterFormat.Latest;
            node.Start();
            world.Run(seconds: 10);
        }
    }

    [Fact]
    public void A_short_pause_within_a_long_one_keeps_the_order_of_actions()
    {
        var world = new GroupWorld(seed: 1, nodes: 3);
        var node = world.Nodes[0];
        List<string> order = [];
        node.Pause(TimeSpan.FromSeconds(1));
        node.After(TimeSpan.Zero, () => order.Add("first"));
        world.Run(seconds: 0.1);

        node.Pause(TimeSpan.FromSeconds(0.1));
        node.After(TimeSpan.Zero, () => order.Add("second"));
        world.Run(seconds: 1);

        Assert.Equal(["first", "second"], order);
    }

    private static SimulatedNode LeaderOf(GroupWorld world, int group) =>
        world.NodesOf(group).Single(node => node.Replicas.GetValueOrDefault(group) is { Local.Leads: true });

    private static void Commit(GroupWorld world, int group, Func<GroupPlacement, GroupPlacement> change)
    {
        var map = world.Ledger.Map;
        LeaderOf(world, RegionGroup.Placement).Change(map, map.With(group, change(map[group])));
        world.Run(seconds: 5);
    }

    private static void GiveUpBehindTheLeadersBack(RegionMutation mutation)
    {
        // This group and the last node have nothing in common with the placement group.
        const int moved = 3;
        var world = new GroupWorld(seed: 1, nodes: 7, mutation);
        world.Run(seconds: 10);
        var leader = LeaderOf(world, moved);
        var target = world.Nodes[^1];
        var leaving = world.Ledger.Map[moved].Replicas.First(replica => replica.Node != leader.Disk.Id);

        // Only the leader misses the move, and then only the leader learns that it was aborted.
        leader.MissesMaps = true;
        Commit(world, moved, group => group.Move(leaving, target.Disk.Id));
        world.Nodes[moved..].ForEach(node => node.MissesMaps = true);
        Commit(world, moved, group => group.TakeBack(group.Newest, leaving));
        leader.MissesMaps = false;
        world.Run(seconds: 10);
        leader.Crash(closesConnections: true);
        world.Run(seconds: 5);

        world.Nodes.ForEach(node => node.MissesMaps = false);
        leader.Start();
        world.Run(seconds: 20);
        world.RequireRest();
        Assert.Contains(leaving, world.Ledger.Map[moved].Replicas);
    }

    private static HashSet<string> RunSeeds(ulong first, int count)
    {
        HashSet<string> reached = [];
        for (var seed = first; seed < first + (ulong)count; seed++)
        {
            var run = new PlacementRun(seed);
            var broken = run.Execute();
            Assert.True(broken is null, $"{broken?.Message}\nReplay it with:\n  {PlacementCampaign.ReplayCommand(seed)}");
            reached.UnionWith(run.Counts.Keys);
        }

        return reached;
    }
}
