using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Tests.Decisions;

/// <summary>Who founds a region, and when a region gives way to another.</summary>
public sealed class RegionFormationTests
{
    private const long History = 100;

    [Theory]
    [InlineData(false, null, 1u)]
    [InlineData(false, 3u, 3u)]
    [InlineData(true, 3u, 3u)]
    [InlineData(true, null, null)]
    public void The_node_with_a_backup_founds_the_region_and_Join_allows_no_other(bool joins, uint? restorer, uint? founder)
    {
        var nodes = NodesWith(restorer);
        var formations = nodes.ToDictionary(node => node, node => FormationOf(node, joins && !node.HasBackup));
        Round();

        var formed = Round();

        Assert.Equal(founder, formed.Select(each => (uint?)each.Key).SingleOrDefault());
        Assert.All(formed.Values, map => Assert.Equal(restorer is not null, map.IsRestored));

        Dictionary<uint, PlacementMap> Round()
        {
            var heartbeats = nodes.ConvertAll(node => node with { View = formations[node].View });
            return nodes.Select(node => (node.Id.Value, Map: formations[node].TryForm(OthersOf(node), [], default, History)))
                .Where(each => each.Map is not null)
                .ToDictionary(each => each.Value, each => each.Map!);

            List<FormingNode> OthersOf(FormingNode node) => heartbeats.FindAll(heartbeat => heartbeat.Id != node.Id);
        }
    }

    [Fact]
    public void A_node_that_had_a_region_prevents_another_until_it_says_that_it_has_none()
    {
        var nodes = NodesWith(restorer: null);
        var formation = FormationOf(nodes[0], joins: false);
        formation.OnHeard("old", hasRegion: true);

        formation.TryForm(nodes[1..], members: [], default, History);
        Assert.Equal(0UL, formation.View);
        Assert.EndsWith("old has a region", formation.WaitReason);

        formation.OnHeard("old", hasRegion: false);
        formation.TryForm(nodes[1..], members: [], default, History);
        Assert.NotEqual(0UL, formation.View);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1u)]
    public void Beyond_loopback_the_founder_waits_for_an_order_to_any_node(uint? restorer)
    {
        var (founder, others) = AgreeingBeyondLoopback(restorer);

        Assert.Null(founder.TryForm(others, [], default, History));
        Assert.True(founder.NeedsOperator);
        Assert.NotNull(founder.TryForm([others[0], others[1] with { HasOrder = true }], [], default, History));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void An_order_holds_only_until_its_end(int seconds, bool forms)
    {
        var (founder, others) = AgreeingBeyondLoopback(restorer: null);

        Assert.True(founder.TryTakeOrder(endsAt: TimeSpan.FromSeconds(2)));

        Assert.Equal(forms, founder.TryForm(others, [], TimeSpan.FromSeconds(seconds), History) is not null);
    }

    [Fact]
    public void An_order_does_not_hold_for_other_nodes()
    {
        var (founder, others) = AgreeingBeyondLoopback(restorer: null);
        founder.TryTakeOrder(endsAt: TimeSpan.FromSeconds(2));

        founder.TryForm([others[0], others[1] with { Id = new NodeId(4) }], [], default, History);

        Assert.False(founder.HasOrder(default));
    }

    [Fact]
    public void No_order_is_taken_while_a_member_is_silent_or_has_a_region()
    {
        var (founder, others) = AgreeingBeyondLoopback(restorer: null);

        founder.TryForm(others, members: ["silent"], default, History);
        Assert.False(founder.TryTakeOrder(endsAt: TimeSpan.FromSeconds(2)));

        founder.OnHeard("old", hasRegion: true);
        founder.TryForm(others, members: [], default, History);
        Assert.False(founder.TryTakeOrder(endsAt: TimeSpan.FromSeconds(2)));
    }

    [Theory]
    [InlineData(History - 1, false, false, true)]
    [InlineData(History + 1, false, false, false)]
    [InlineData(0, false, false, false)]
    [InlineData(History - 1, true, false, false)]
    [InlineData(History - 1, false, true, false)]
    public void Only_an_older_unknown_node_stops_a_region_that_was_not_restored(long other, bool isRestored, bool isOwnAddress, bool stops)
    {
        var map = new PlacementMap(History, Version: 1, [], []) { IsRestored = isRestored };

        Assert.Equal(stops, SecondRegion.IsShownBy(map, other, isOwnAddress));
    }

    [Theory]
    [InlineData(false, "same", false, null)]
    [InlineData(true, "same", false, null)]
    [InlineData(true, null, false, null)]
    [InlineData(false, "other", false, "names another backup")]
    [InlineData(true, "other", false, "names another backup")]
    [InlineData(false, null, false, "Set RestoreFrom to that backup again")]
    [InlineData(true, null, true, "Turn Join off")]
    public void A_restore_goes_on_only_with_its_own_backup(bool isComplete, string? wanted, bool joins, string? refusal)
    {
        var why = new RestoreMark("monday.zip", "same", isComplete).WhyRefused(wanted, joins);

        Assert.Equal(refusal is null, why is null);
        Assert.Contains(refusal ?? "", why ?? "");
    }

    /// <summary>The first of three nodes, and the other two with its view. Only the last one is beyond loopback.</summary>
    private static (RegionFormation Founder, List<FormingNode> Others) AgreeingBeyondLoopback(uint? restorer)
    {
        var nodes = NodesWith(restorer);
        var founder = FormationOf(nodes[0], joins: false);
        founder.TryForm(nodes[1..], [], default, History);
        return (founder, [nodes[1] with { View = founder.View }, nodes[2] with { View = founder.View, IsBeyondLoopback = true }]);
    }

    private static List<FormingNode> NodesWith(uint? restorer) =>
        [.. new uint[] { 1, 2, 3 }.Select(id => new FormingNode(new NodeId(id), $"node{id}", Groups: 4, HasBackup: id == restorer))];

    private static RegionFormation FormationOf(FormingNode node, bool joins) => new("wallets", node, initialNodes: 3, joins, default);
}
