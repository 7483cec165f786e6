using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Tests.Placement;

/// <summary>What the planner moves, and what it leaves alone.</summary>
public sealed class PlannerTests
{
    private const int MaxMoves = 4;
    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(10);

    private readonly Dictionary<NodeId, NodeFacts> _facts = [];

    [Theory]
    [InlineData(3, 5, 256)]
    [InlineData(3, 4, 7)]
    [InlineData(5, 12, 1000)]
    public void Growth_ends_even_and_moves_only_what_the_new_nodes_get(int from, int to, int groups)
    {
        var first = Formed(from, groups);
        Enumerable.Range(1, to).ToList().ForEach(Up);

        var map = Settle(first);

        AssertEven(map, to);
        var moves = map.Numbers.Sum(group => map[group].Newest.Number - PlacementMap.ReplicasPerGroup);
        Assert.Equal(map.Groups.Sum(group => group.Replicas.Count(replica => replica.Node.Value > from)), moves);
    }

    [Fact]
    public void Nothing_moves_while_a_node_is_down_for_less_than_the_delay()
    {
        var map = Formed(nodes: 4, groups: 16);
        Down(4, Delay - TimeSpan.FromSeconds(1));
        Up(5);

        Assert.Equal<GroupPlacement>(map.Groups, Settle(map).Groups);
    }

    [Fact]
    public void A_lost_node_is_replaced_everywhere_and_then_forgotten()
    {
        var map = Formed(nodes: 5, groups: 256);
        Down(1, Delay);

        map = Settle(map);

        Assert.Null(map.Find(new NodeId(1)));
        AssertEven(map, 4);
    }

    [Fact]
    public void A_new_id_at_the_address_of_a_silent_node_replaces_it_at_once()
    {
        var map = Formed(nodes: 3, groups: 16);
        Down(3, TimeSpan.Zero);
        _facts[new NodeId(4)] = new NodeFacts(AddressOf(3), IsUp: true) { IsClusterMember = true };

        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 4u], group.All.Select(replica => replica.Node.Value).Order()));
    }

    [Fact]
    public void A_new_id_also_replaces_a_silent_node_whose_address_is_from_before_TLS()
    {
        var map = Formed(nodes: 3, groups: 16);
        Down(3, TimeSpan.Zero);
        _facts[new NodeId(4)] = new NodeFacts(AddressOf(3).Replace("akka.tcp", "akka.ssl.tcp"), IsUp: true) { IsClusterMember = true };

        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 4u], group.All.Select(replica => replica.Node.Value).Order()));
    }

    [Fact]
    public void A_known_node_that_moves_to_the_address_of_a_silent_one_does_not_replace_it()
    {
        var map = Formed(nodes: 4, groups: 16);
        Down(3, TimeSpan.Zero);
        _facts[new NodeId(4)] = new NodeFacts(AddressOf(3), IsUp: true) { IsClusterMember = true };

        Assert.Equal<GroupPlacement>(map.Groups, Settle(map).Groups);
    }

    [Fact]
    public void Nothing_is_replaced_while_half_of_the_nodes_are_unreachable()
    {
        var map = Formed(nodes: 6, groups: 16);
        Array.ForEach([4, 5, 6], node => Down(node, Delay));

        Assert.Same(map, Plan(map));
    }

    [Fact]
    public void Nothing_is_balanced_during_an_upgrade_of_the_rules()
    {
        var map = Formed(nodes: 3, groups: 16);
        Up(4);
        _facts[new NodeId(4)] = _facts[new NodeId(4)] with { RulesVersion = 2 };

        Assert.Equal<GroupPlacement>(map.Groups, Settle(map).Groups);
    }

    [Theory]
    [InlineData(0, 3u)]
    [InlineData(1, 4u)]
    [InlineData(2, 4u)]
    public void During_an_upgrade_only_a_node_with_the_newest_rules_receives_lost_replicas(int rulesOfNewNode, uint third)
    {
        var map = Formed(nodes: 3, groups: 16);
        _facts[new NodeId(1)] = _facts[new NodeId(1)] with { RulesVersion = 1 };
        Down(3, Delay);
        Up(4);
        _facts[new NodeId(4)] = _facts[new NodeId(4)] with { RulesVersion = rulesOfNewNode };

        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, third], group.All.Select(replica => replica.Node.Value).Order()));
    }

    [Fact]
    public void A_new_id_also_replaces_a_former_one_that_still_seemed_to_be_up_when_it_arrived()
    {
        var map = Formed(nodes: 3, groups: 16);
        _facts[new NodeId(4)] = new NodeFacts(AddressOf(3), IsUp: true) { IsClusterMember = true };
        map = Settle(map);

        Down(3, TimeSpan.Zero);
        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 4u], group.All.Select(replica => replica.Node.Value).Order()));
    }

    [Fact]
    public void A_move_to_a_node_that_is_lost_is_redirected()
    {
        var map = Formed(nodes: 3, groups: 16);
        Up(4);
        map = Plan(map);
        Assert.Equal(MaxMoves, map.Groups.Count(group => group.IsMoving));
        Down(4, Delay);
        Up(5);

        map = Settle(map);

        Assert.Null(map.Find(new NodeId(4)));
        AssertEven(map, 4);
    }

    [Fact]
    public void A_report_on_an_earlier_move_does_not_end_a_later_one()
    {
        var map = Formed(nodes: 4, groups: 1);
        map = map.With(0, map[0].Move(map[0].Replicas[0], new NodeId(4)));

        Assert.True(new Planner(_facts, Delay, MaxMoves).Plan(map, [new SettledMove(0, Newest: 3)])[0].IsMoving);
    }

    [Fact]
    public void A_leader_adds_a_learner_waits_for_its_promotion_and_only_then_removes_a_voter()
    {
        var before = Formed(nodes: 3, groups: 1)[0];
        var (old, after) = (before.Replicas[0], before.Move(before.Replicas[0], new NodeId(4)));
        var voters = before.Replicas.Select(replica => replica.Name).ToList();
        var added = after.Newest.Name;

        Assert.Equal(new AddMember(added, added.Value, 4, AsLearner: false), MemberSteps.Next(after, ClusterConfiguration.Of(voters)));
        Assert.Null(MemberSteps.Next(after, new ClusterConfiguration(voters, [], [added], [])));
        Assert.Equal(new RemoveMember(old.Name), MemberSteps.Next(after, ClusterConfiguration.Of([.. voters, added])));

        // A leader with an older map must not undo that.
        Assert.Null(MemberSteps.Next(before, ClusterConfiguration.Of(after.Replicas.Select(replica => replica.Name))));
    }

    [Fact]
    public void The_largest_placement_fits_into_a_command_and_comes_back_unchanged()
    {
        var map = Formed(nodes: 100, groups: 4096);

        var written = MapFormat.Write(map);

        Assert.InRange(written.CalculateSize(), 0, 64 * 1024);
        Assert.Equal(map.Groups.SelectMany(group => group.All), MapFormat.Read(written).Groups.SelectMany(group => group.All));
    }

    private static void AssertEven(PlacementMap map, int nodes)
    {
        var replicas = map.Groups.Skip(1).SelectMany(group => group.Replicas).CountBy(replica => replica.Node).ToDictionary().Values;
        var leaders = map.Groups.Skip(1).CountBy(group => group.Replicas[0].Node).ToDictionary().Values;
        Assert.Equal(nodes, replicas.Count);
        Assert.InRange(replicas.Max() - replicas.Min(), 0, 1);
        Assert.InRange(leaders.Max() - leaders.Min(), 0, 2);
        Assert.All(map.Groups, group => Assert.Equal(3, group.Replicas.DistinctBy(replica => replica.Node).Count()));
    }

    private static string AddressOf(int node) => $"akka.tcp://app@127.0.0.1:{5000 + node}";

    private PlacementMap Formed(int nodes, int groups)
    {
        Enumerable.Range(1, nodes).ToList().ForEach(Up);
        var placed = _facts.Select(node => new PlacedNode(node.Key, node.Value.Address, RegionNodeState.Active));
        return PlacementMap.First(history: 1, [.. placed], groups, restoredOn: null);
    }

    private void Up(int node) => _facts[new NodeId((uint)node)] = new NodeFacts(AddressOf(node), IsUp: true) { IsClusterMember = true };

    private void Down(int node, TimeSpan time) =>
        _facts[new NodeId((uint)node)] = new NodeFacts(AddressOf(node), IsUp: false) { DownFor = time };

    /// <summary>Every move to a running node is complete by the next round.</summary>
    private PlacementMap Plan(PlacementMap map)
    {
        var settled = map.Numbers.Where(group => _facts[map[group].Newest.Node].IsUp);
        return new Planner(_facts, Delay, MaxMoves).Plan(map, settled.Select(group => new SettledMove(group, map[group].Newest.Number)));
    }

    private PlacementMap Settle(PlacementMap map)
    {
        for (var round = 0; round < 2000; round++)
        {
            var next = Plan(map);
            Assert.InRange(next.Groups.Count(group => group.IsMoving && _facts[group.Newest.Node].IsUp), 0, MaxMoves);
            if (ReferenceEquals(next, map))
            {
                return map;
            }

            map = next;
        }

        throw new InvalidOperationException("The planner does not come to rest.");
    }
}
