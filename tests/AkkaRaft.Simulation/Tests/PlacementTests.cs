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
    public void A_seed_gives_the_same_run_twice()
    {
        List<string> one = [];
        List<string> other = [];

        new PlacementRun(seed: 5, trace: one.Add).Execute();
        new PlacementRun(seed: 5, trace: other.Add).Execute();

        Assert.NotEmpty(one);
        Assert.Equal(one, other);
    }

    /// <summary>If the seeds change, find new ones with <c>--regions --seeds 200 --region-fault NAME</c>.</summary>
    [Theory]
    [Trait("Lane", "ci")]
    [InlineData(GroupFault.HidesTrouble, 6, "TargetsCanWork")]
    [InlineData(GroupFault.HidesStuck, 2, "Liveness")]
    [InlineData(GroupFault.HidesDamage, 14, "Liveness")]
    [InlineData(GroupFault.HidesRules, 1, "TargetsCanWork")]
    [InlineData(GroupFault.HidesLag, 1, "CaughtUpIsTrue")]
    [InlineData(GroupFault.ForgetsRemoval, 4, "RemovalIsRemembered")]
    [InlineData(GroupFault.EndsMovesEarly, 1, "NoVoterIsDeleted")]
    public void A_missing_rule_is_found(GroupFault fault, ulong seed, string invariant) =>
        Assert.Equal(invariant, new PlacementRun(seed, fault).Execute()?.Invariant);

    [Fact]
    public void A_leader_with_an_old_placement_does_not_resume_a_move_that_was_given_up() => GiveUpBehindTheLeadersBack(GroupFault.None);

    /// <summary>The random faults miss this one, because it needs several nodes that save the placement late.</summary>
    [Fact]
    public void Only_the_committed_generation_prevents_that()
    {
        var broken = Assert.Throws<InvariantBrokenException>(() => GiveUpBehindTheLeadersBack(GroupFault.SkipsGeneration));

        Assert.Equal("NoVoterIsDeleted", broken.Invariant);
    }

    private static void GiveUpBehindTheLeadersBack(GroupFault fault)
    {
        var world = new GroupWorld(seed: 1, nodes: 4, fault);
        world.Run(seconds: 10);
        var leader = LeaderOf(group: 0);
        var target = world.Nodes.Except(world.NodesOf(0)).Single();
        var leaving = world.Ledger.Map[0].Replicas.First(replica => replica.Node != leader.Disk.Id);

        // Only the leader misses the move, and then only the leader hears that it is given up.
        leader.DelaysSaves = true;
        Commit(group => group.Move(leaving, target.Disk.Id));
        world.Nodes.ForEach(node => node.DelaysSaves = true);
        Commit(group => group.TakeBack(group.Newest, leaving));
        leader.DelaysSaves = false;
        world.Run(seconds: 10);
        leader.Crash(closesConnections: true);
        world.Run(seconds: 5);

        world.Nodes.ForEach(node => node.DelaysSaves = false);
        leader.Start();
        world.Run(seconds: 20);
        world.RequireRest();
        Assert.Contains(leaving, world.Ledger.Map[0].Replicas);

        SimulatedNode LeaderOf(int group) => world.NodesOf(group).Single(node => node.Replicas[group].Local.Leads);

        void Commit(Func<GroupPlacement, GroupPlacement> change)
        {
            var map = world.Ledger.Map;
            LeaderOf(RegionGroup.Placement).Change(map, map.With(0, change(map[0])));
            world.Run(seconds: 5);
        }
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
