using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>Of five nodes, 1 and 2 are lost. Group 0 and the placement group were on 1, 2 and 3; group 4 was on 5, 1 and 2.</summary>
public sealed class RecoveryPlannerTests
{
    private const long History = 1L << 50;

    private static readonly HashSet<NodeId> Lost = [new(1), new(2)];
    private static readonly PlacementMap Map = PlacementMap.First(history: 7, [.. NodesOf(1, 2, 3, 4, 5)], groups: 5, restoredOn: null);

    [Fact]
    public void Only_groups_without_a_majority_begin_again_and_no_name_is_used_twice()
    {
        var plan = Plan(Map, (0, On(3) with { HighestNumber = 9 }), (4, On(5)));

        Assert.Equal([0, 4], plan.Recovered);
        Assert.Equal(Map.Groups[2..5].ToArray(), plan.Map.Groups[2..5].ToArray());
        Assert.Equal(Map[0].On(new NodeId(3)), plan.Map[0].Seed);
        Assert.Equal([3, 10, 11], plan.Map[0].Replicas.Select(replica => replica.Number));
        Assert.Equal([3u, 4u, 5u], plan.Map[0].Replicas.Select(replica => replica.Node.Value).Order());
        Assert.Equal((History, 7), (plan.Map.HistoryOf(0), plan.Map.HistoryOf(1)));
        Assert.Equal(Lost, plan.Map.Abandoned.ToHashSet());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_group_whose_survivor_does_not_report_or_has_nothing_stays_as_it_is(int highestNumber)
    {
        // A founder has members from the start, even if it has never heard from a leader.
        var plan = Plan(Map, (4, On(5) with { LastLogTerm = Term.Zero, LastLogIndex = LogIndex.Zero, HighestNumber = highestNumber }));

        Assert.Equal([0, 4], plan.StillDown);
        Assert.Same(Map[0], plan.Map[0]);
    }

    [Theory]
    [InlineData(2, 10, 1, 99, 3u)]
    [InlineData(2, 10, 2, 11, 4u)]
    public void During_a_move_the_more_complete_of_two_survivors_goes_on(long term3, long index3, long term4, long index4, uint seed)
    {
        var moving = Map.With(0, Map[0].Move(Map[0].Replicas[0], new NodeId(4)));
        var third = On(3) with { LastLogTerm = new Term(term3), LastLogIndex = new LogIndex(index3) };
        var fourth = On(4) with { LastLogTerm = new Term(term4), LastLogIndex = new LogIndex(index4) };

        Assert.Equal(seed, Plan(moving, (0, third), (0, fourth)).Map[0].Seed?.Node.Value);
        Assert.Contains(0, Plan(moving, (0, third)).StillDown);
        Assert.Same(moving[0], Plan(moving, (0, third with { KeepsMajority = true }), (0, fourth with { KeepsMajority = true })).Map[0]);
    }

    [Fact]
    public void A_joint_configuration_needs_both_majorities()
    {
        var group = new GroupPlacement([.. new uint[] { 3, 1, 4 }.Select(node => new ReplicaId(new NodeId(node), (int)node))], []);
        ServerId[] voters = [.. group.Replicas.Select(replica => replica.Name)];

        Assert.True(RecoveryPlanner.KeepsMajority(ClusterConfiguration.Of(voters), group, Lost));
        Assert.False(RecoveryPlanner.KeepsMajority(new ClusterConfiguration(voters, voters[..2], [], []), group, Lost));
    }

    [Fact]
    public void A_voter_counts_only_until_the_placement_has_dropped_it()
    {
        // This group was on 2, 3 and 4.
        var outdated = MemberSteps.Initial(Map[1].Replicas, Map.History);
        var moving = Map[1].Move(Map[1].Replicas[1], new NodeId(1));

        Assert.True(RecoveryPlanner.KeepsMajority(outdated, moving, Lost));
        Assert.False(RecoveryPlanner.KeepsMajority(outdated, moving.Settle(), Lost));
    }

    [Fact]
    public void A_new_placement_group_continues_at_the_version_of_the_recovery_and_ignores_older_ones()
    {
        var recovered = Plan(Map).Map;
        var register = new PlacementRegister();
        Assert.Equal(History, recovered.Version);

        Assert.Equal(1, Store(Map with { Version = 40 }));
        Assert.Equal(History + 1, Store(recovered with { Version = History + 1 }));
        Assert.Equal(History + 1, Store(recovered with { Version = History + 3 }));
        Assert.Equal(History + 1, Store(Map with { Version = 2 }));

        long Store(PlacementMap map) => ((MapMessage)register.Apply(LogIndex.Zero, new MapMessage(MapFormat.Write(map)))).Map.Version;
    }

    [Fact]
    public void A_replica_that_a_recovered_group_is_still_filling_is_redirected_if_its_node_is_lost()
    {
        var recovered = Plan(Map, (0, On(3))).Map;
        var failed = recovered[0].Replicas[1].Node;
        var facts = NodesOf(3, 4, 5, 6).ToDictionary(
            node => node.Id,
            node => new NodeInfo(node.Address, node.Id != failed) { IsClusterMember = true, DownFor = TimeSpan.FromHours(1) });

        var next = new Planner(new RegionFacts(facts), new RaftRegionOptions()).Plan(recovered, [], []);

        Assert.DoesNotContain(failed, next[0].Replicas.Select(replica => replica.Node));
        Assert.Equal((recovered[0].Seed, History), (next[0].Seed, next[0].History));
    }

    [Fact]
    public void Restored_groups_that_wait_for_a_lost_node_do_not_use_up_the_moves_that_would_replace_it()
    {
        var restored = PlacementMap.First(history: 7, [.. NodesOf(1, 2, 3)], groups: 16, restoredOn: new NodeId(1));
        var facts = NodesOf(1, 2, 3, 4).ToDictionary(
            node => node.Id,
            node => new NodeInfo(node.Address, node.Id.Value != 3) { IsClusterMember = true, DownFor = TimeSpan.FromHours(1) });

        var next = new Planner(new RegionFacts(facts), new RaftRegionOptions()).Plan(restored, [], []);

        Assert.Equal(4, next.Groups.Count(group => group.On(new NodeId(4)) is not null));
    }

    [Fact]
    public void A_seed_begins_its_history_once_and_keeps_its_entries()
    {
        var name = new ServerId("survivor");
        var state = new PersistentState();
        state.Replay(new Bootstrapped(ClusterConfiguration.Of(name, new ServerId("a"), new ServerId("b"))));
        state.Replay(new TermAndVote(new Term(3), null, History: 7));
        state.Replay(new EntriesAppended([new LogEntry(new LogIndex(1), new Term(3), NoOp.Instance)]));

        Array.ForEach(SeedRecords.For(state, name, incarnation: 5, History), state.Replay);

        Assert.Equal((History, new Term(4), new LogIndex(2)), (state.History, state.CurrentTerm, state.LastIndex));
        Assert.Equal([name], Assert.IsType<ConfigurationChange>(state.Entries[^1].Payload).Configuration.Members);
        Assert.Empty(SeedRecords.For(state, name, incarnation: 5, History));
    }

    private static IEnumerable<PlacedNode> NodesOf(params uint[] ids) =>
        ids.Select(id => new PlacedNode(new NodeId(id), $"akka.tcp://app@127.0.0.1:{id}", RegionNodeState.Active));

    private static Survivor On(uint node) =>
        new(new NodeId(node), new Term(1), new LogIndex(1), Leads: false, KeepsMajority: false, HighestNumber: 3);

    private static RecoveryPlan Plan(PlacementMap map, params (int Group, Survivor Report)[] survivors) =>
        new RecoveryPlanner(Lost, [.. NodesOf(3, 4, 5)], survivors.ToLookup(each => each.Group, each => each.Report)).Plan(map, History);
}
