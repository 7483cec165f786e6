using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>What the planner moves, and what it leaves alone.</summary>
public sealed class PlannerTests
{
    private const int MaxMoves = 4;
    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(10);
    private static readonly RaftRegionOptions Options = new() { ReplaceAfter = Delay, MaxMoves = MaxMoves };

    private readonly Dictionary<NodeId, NodeInfo> _facts = [];
    private IReadOnlyList<string> _waits = [];

    [Theory]
    [Trait("Lane", "ci")]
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
        Assert.Equal(
            [
                "an unreachable node is replaced after ReplaceAfter (00:10:00), or when you remove it: 00000004",
                "the replicas are not spread evenly: 00000004 is unreachable",
            ],
            _waits);
    }

    [Fact]
    public void The_format_rises_only_while_all_nodes_run_and_read_it()
    {
        var map = Formed(nodes: 4, groups: 4);
        Array.ForEach([1, 2, 3], Upgrade);
        Assert.Equal(ClusterFormat.Base, Settle(map).Format);

        Upgrade(4);
        Change(1, node => node with { IsUp = false });
        Assert.Equal(ClusterFormat.Base, Settle(map).Format);

        Change(1, node => node with { IsUp = true });
        Assert.Equal(ClusterFormat.Latest, Settle(map).Format);

        void Upgrade(int node) => Change(node, info => info with { LatestFormat = ClusterFormat.Latest });
    }

    [Theory]
    [InlineData(ClusterFormat.Base, true)]
    [InlineData(ClusterFormat.Latest, false)]
    public void A_node_is_admitted_only_if_it_reads_the_format(int format, bool isAdmitted)
    {
        var map = Formed(nodes: 3, groups: 4) with { Format = format };
        Up(4);

        Assert.Equal(isAdmitted, Settle(map).Find(new NodeId(4)) is not null);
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
        _facts[new NodeId(4)] = new NodeInfo(AddressOf(3), IsUp: true) { IsClusterMember = true };

        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 4u], NodesOf(group)));
    }

    [Fact]
    public void A_new_id_also_replaces_a_silent_node_whose_address_is_from_before_TLS()
    {
        var map = Formed(nodes: 3, groups: 16);
        Down(3, TimeSpan.Zero);
        _facts[new NodeId(4)] = new NodeInfo(AddressOf(3).Replace("akka.tcp", "akka.ssl.tcp"), IsUp: true) { IsClusterMember = true };

        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 4u], NodesOf(group)));
    }

    [Fact]
    public void A_known_node_that_moves_to_the_address_of_a_silent_one_does_not_replace_it()
    {
        var map = Formed(nodes: 4, groups: 16);
        Down(3, TimeSpan.Zero);
        _facts[new NodeId(4)] = new NodeInfo(AddressOf(3), IsUp: true) { IsClusterMember = true };

        Assert.Equal<GroupPlacement>(map.Groups, Settle(map).Groups);
    }

    [Fact]
    public void Nothing_is_replaced_while_half_of_the_nodes_are_unreachable()
    {
        var map = Formed(nodes: 6, groups: 16);
        Array.ForEach([4, 5, 6], node => Down(node, Delay));

        Assert.Same(map, Plan(map));
        Assert.StartsWith("half of the nodes or more are unreachable", _waits[0]);
    }

    [Fact]
    public void Nothing_is_balanced_during_an_upgrade_of_the_rules()
    {
        var map = Formed(nodes: 3, groups: 16);
        Up(4);
        _facts[new NodeId(4)] = _facts[new NodeId(4)] with { StateMachineVersion = 2 };

        Assert.Equal<GroupPlacement>(map.Groups, Settle(map).Groups);
    }

    [Theory]
    [InlineData(0, 3u)]
    [InlineData(1, 4u)]
    [InlineData(2, 4u)]
    public void Only_a_node_with_the_rules_of_the_other_replicas_receives_lost_ones(int rulesOfNewNode, uint third)
    {
        var map = Formed(nodes: 3, groups: 16);
        Change(1, node => node with { StateMachineVersion = 2 });
        Change(2, node => node with { StateMachineVersion = 1 });
        Down(3, Delay);
        Up(4);
        _facts[new NodeId(4)] = _facts[new NodeId(4)] with { StateMachineVersion = rulesOfNewNode };

        map = Settle(map);

        Assert.All(map.Groups.Skip(1), group => Assert.Equal([1u, 2u, third], NodesOf(group)));
        Assert.Equal(third == 3, _waits.Any(wait => wait.Contains("(00000004 has an older version). Start another node")));
    }

    [Fact]
    public void A_new_id_also_replaces_a_former_one_that_still_seemed_to_be_up_when_it_arrived()
    {
        var map = Formed(nodes: 3, groups: 16);
        _facts[new NodeId(4)] = new NodeInfo(AddressOf(3), IsUp: true) { IsClusterMember = true };
        map = Settle(map);

        Down(3, TimeSpan.Zero);
        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 4u], NodesOf(group)));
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

    [Theory]
    [InlineData(3, true)]
    [InlineData(4, false)]
    public void Only_a_report_on_the_latest_move_ends_it(int reported, bool isMoving)
    {
        var map = Formed(nodes: 4, groups: 1);
        map = map.With(0, map[0].Move(map[0].Replicas[0], new NodeId(4)));

        Assert.Equal(isMoving, Plan(map, [new Settled { Group = 0, Newest = reported }], [])[0].IsMoving);
    }

    [Fact]
    public void A_node_with_a_full_disk_gets_no_replicas_and_holds_up_no_repair()
    {
        var map = Formed(nodes: 4, groups: 16);
        Up(5);
        map = Plan(map);
        Change(5, node => node with { Trouble = NodeTrouble.DiskFull });
        Down(4, Delay);

        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 3u], NodesOf(group)));
        Assert.Equal(["the replicas are not spread evenly: 00000005: its disk is full"], _waits);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_move_is_given_up_if_its_node_is_removed_or_stays_silent_and_no_other_node_exists(bool isRemoved)
    {
        var first = Formed(nodes: 3, groups: 16);
        Up(4);
        var map = Plan(first);
        Down(4, isRemoved ? TimeSpan.Zero : Options.MoveTimeout);

        map = Settle(isRemoved ? map.Remove(new NodeId(4)) : map);

        Assert.Equal(first.Groups.Select(group => group.All.ToHashSet()), map.Groups.Select(group => group.All.ToHashSet()));
    }

    [Fact]
    public void A_move_that_makes_no_progress_is_given_up_and_not_begun_again()
    {
        var map = Formed(nodes: 3, groups: 16);
        Up(4);
        map = Plan(map);
        var moving = map.Numbers.Where(group => map[group].IsMoving).ToList();
        Change(4, node => node with { Stuck = [.. moving.Select(group => new Stuck { Group = group, Replica = 4 })] });

        map = Settle(Plan(map, [], []));

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 3u], NodesOf(group)));
        Assert.Equal(["the replicas are not spread evenly: 00000004: a replica there makes no progress"], _waits);
    }

    [Fact]
    public void Repairs_do_not_wait_for_balancing_and_the_weakest_groups_come_first()
    {
        var map = Formed(nodes: 6, groups: 18);
        Up(7);
        map = Plan(map);
        Down(1, Delay);

        var next = Plan(map.Remove(new NodeId(4)), [], []);

        var begun = map.Numbers.Where(group => !map[group].IsMoving && next[group].IsMoving).ToList();

        // Two of the moves in progress leave those nodes anyway, so they now count as repairs.
        Assert.Equal(MaxMoves - 2, begun.Count);
        Assert.All(begun, group => Assert.Equal(1u, Assert.Single(next[group].Leaving).Node.Value));
        Assert.Contains(_waits, wait => wait.Contains("waits until one of the repairs in progress ends"));
    }

    [Fact]
    public void Nodes_that_came_and_went_without_replicas_do_not_stop_the_repairs()
    {
        var map = Formed(nodes: 3, groups: 16);
        Down(3, TimeSpan.Zero);
        foreach (var pod in new[] { 4, 5, 6 })
        {
            Up(pod);
            map = Settle(map);
            Down(pod, TimeSpan.Zero);
        }

        Up(7);
        Down(3, Delay);
        map = Settle(map);

        Assert.All(map.Groups, group => Assert.Equal([1u, 2u, 7u], NodesOf(group)));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void Removed_nodes_are_replaced_by_nodes_that_can_run_the_rules_of_the_group(int rulesOfFirst, int rulesOfNewNodes)
    {
        var map = Formed(nodes: 3, groups: 16);
        Change(1, node => node with { StateMachineVersion = rulesOfFirst });
        foreach (var added in new[] { 4, 5, 6 })
        {
            Up(added);
            Change(added, node => node with { StateMachineVersion = rulesOfNewNodes });
        }

        map = Settle(Plan(map).Remove(new NodeId(1)).Remove(new NodeId(2)).Remove(new NodeId(3)));

        Assert.All(map.Groups, group => Assert.Equal([4u, 5u, 6u], NodesOf(group)));
    }

    [Fact]
    public void A_removed_node_that_returns_much_later_is_still_removed()
    {
        var map = Formed(nodes: 4, groups: 16).Remove(new NodeId(4));
        Down(4, Delay);
        map = MapFormat.Read(MapFormat.Write(Settle(map)));
        Assert.Null(map.Find(new NodeId(4)));

        Up(4);
        map = Settle(map);

        Assert.Equal(RegionNodeState.Removed, map.Find(new NodeId(4))!.State);
        Assert.DoesNotContain(new NodeId(4), map.Holders());
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void Only_a_damaged_replica_is_rebuilt_on_its_own_node_and_only_while_both_others_work(
        bool isDamaged, bool isOtherUnhealthy, bool isRebuilt)
    {
        var map = Formed(nodes: 3, groups: 1);
        Change(3, node => node with { Behind = GroupSet.Of([0]), Stuck = [new Stuck { Group = 0, Replica = 3, IsDamaged = isDamaged }] });
        Change(2, node => node with { Unhealthy = GroupSet.Of(isOtherUnhealthy ? [0] : []) });

        var group = MapFormat.Read(MapFormat.Write(Plan(map, [], [])))[0];

        Assert.Equal((isRebuilt ? 4 : 3, isRebuilt), (group.On(new NodeId(3))!.Value.Number, group.IsMoving));
        Assert.Equal(isRebuilt ? 0 : 1, _waits.Count);
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 1)]
    public void A_dead_replica_is_replaced_although_another_is_stuck(int stuck, int dead)
    {
        var map = Formed(nodes: 5, groups: 1);
        Change(stuck, node => node with { Unhealthy = GroupSet.Of([0]), Stuck = [new Stuck { Group = 0, Replica = stuck }] });
        Down(dead, Delay);

        Assert.Equal(dead, Assert.Single(Plan(map)[0].Leaving).Number);
    }

    [Fact]
    public void A_group_that_has_halted_on_all_its_nodes_still_leaves_a_removed_one()
    {
        var map = Formed(nodes: 4, groups: 1);
        foreach (var halted in new[] { 1, 2, 3 })
        {
            Change(halted, node => node with { Unhealthy = GroupSet.Of([0]), Stuck = [new Stuck { Group = 0, Replica = halted }] });
        }

        Assert.False(Plan(map)[0].IsMoving);
        Assert.Equal(2, Assert.Single(Plan(map.Remove(new NodeId(2)))[0].Leaving).Number);
    }

    [Fact]
    public void An_ongoing_move_releases_the_replicas_that_its_group_has_dropped()
    {
        var map = Formed(nodes: 5, groups: 1);
        var first = map[0].Move(map[0].Replicas[0], new NodeId(4));
        map = map.With(0, first.Move(first.Newest, new NodeId(5)));
        var outdated = new Dropped { Group = 0, Generation = 4, Replica = 1 };

        map = Plan(map, [], [new Dropped { Group = 0, Generation = 5, Replica = 4 }, outdated]);

        Assert.Equal(1, Assert.Single(map[0].Leaving).Number);
    }

    [Fact]
    public void A_group_keeps_its_founders_when_they_are_replaced_but_not_when_it_is_recovered()
    {
        var first = Formed(nodes: 5, groups: 8);
        var moved = first.With(4, first[4].Move(first[4].Replicas[0], new NodeId(3)).Settle());

        Assert.All(first.Numbers, group => Assert.Equal(first[group].Replicas.ToArray(), moved.FoundersOf(group).ToArray()));
        Assert.Equal([5u, 1u, 2u], moved.FoundersOf(4).Select(founder => founder.Node.Value));
        Assert.Empty(moved.With(4, moved[4] with { History = 2 }).FoundersOf(4));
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

    private static IEnumerable<uint> NodesOf(GroupPlacement group) => group.All.Select(replica => replica.Node.Value).Order();

    private static string AddressOf(int node) => $"akka.tcp://app@127.0.0.1:{5000 + node}";

    private PlacementMap Formed(int nodes, int groups)
    {
        Enumerable.Range(1, nodes).ToList().ForEach(Up);
        var placed = _facts.Select(node => new PlacedNode(node.Key, node.Value.Address, RegionNodeState.Active));
        return PlacementMap.First(history: 1, [.. placed], groups, restoredOn: null);
    }

    private void Up(int node) => _facts[new NodeId((uint)node)] = new NodeInfo(AddressOf(node), IsUp: true) { IsClusterMember = true };

    private void Down(int node, TimeSpan time) =>
        _facts[new NodeId((uint)node)] = new NodeInfo(AddressOf(node), IsUp: false) { DownFor = time };

    private void Change(int node, Func<NodeInfo, NodeInfo> change) =>
        _facts[new NodeId((uint)node)] = change(_facts[new NodeId((uint)node)]);

    /// <summary>Every move to a node that can store replicas is complete by the next round.</summary>
    private PlacementMap Plan(PlacementMap map)
    {
        var settled = map.Numbers.Where(group => _facts[map[group].Newest.Node].CanStore);
        return Plan(map, [.. settled.Select(group => new Settled { Group = group, Newest = map[group].Generation })], []);
    }

    private PlacementMap Plan(PlacementMap map, Settled[] settled, Dropped[] dropped)
    {
        var planner = new Planner(new RegionFacts(_facts), Options);
        var next = planner.Plan(map, settled, dropped);
        _waits = planner.BlockedMoves;
        return next;
    }

    private PlacementMap Settle(PlacementMap map)
    {
        for (var round = 0; round < 2000; round++)
        {
            var next = Plan(map);
            Assert.InRange(next.Groups.Count(group => group.IsArriving(group.Newest) && _facts[group.Newest.Node].CanStore), 0, MaxMoves);
            if (ReferenceEquals(next, map))
            {
                return map;
            }

            map = next;
        }

        throw new InvalidOperationException("The planner does not come to rest.");
    }
}
