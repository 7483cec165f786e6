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

    private static List<FormingNode> NodesWith(uint? restorer) =>
        [.. new uint[] { 1, 2, 3 }.Select(id => new FormingNode(new NodeId(id), $"node{id}", Groups: 4, HasBackup: id == restorer))];

    private static RegionFormation FormationOf(FormingNode node, bool joins) => new("wallets", node, initialNodes: 3, joins, default);
}
