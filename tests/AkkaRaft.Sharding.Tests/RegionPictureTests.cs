using System.Xml.Linq;
using AkkaRaft.Core;
using AkkaRaft.Dashboard;

namespace AkkaRaft.Sharding.Tests;

/// <summary>How the dashboard renders a region's status, without a host or a browser.</summary>
public sealed class RegionPictureTests
{
    [Fact]
    public void Each_node_has_a_row_with_its_leaders_and_followers_and_gaps_where_it_has_no_replica()
    {
        var section = Render(Region(nodes: 4, groups: 2));

        Assert.Equal(["healthy", "healthy", "healthy"], RowOf(section, "Health"));
        Assert.Equal(["leads", "", "follows"], RowOf(section, "n0 this host"));
        Assert.Equal(["follows", "leads", ""], RowOf(section, "n1"));
        Assert.Contains("Group 0 on n1: leader", TooltipsOf(section));
        Assert.Equal(["Nodes"], CaptionsOf(section));
    }

    [Fact]
    public void A_move_shows_both_of_its_ends_and_a_leader_that_leaves_is_still_a_leader()
    {
        var region = Change(Region(nodes: 4, groups: 1), 0, group => Moving(group, from: "n1", to: "n0"));

        var section = Render(region);

        Assert.Equal(["leads", "follows arrives"], RowOf(section, "n0 this host"));
        Assert.Equal(["follows", "leads leaves"], RowOf(section, "n1"));
        Assert.Equal([["0", "n1", "n0", "n2 n3"]], TableOf(section, "Moves"));
    }

    [Fact]
    public void An_unreachable_node_has_no_followers_and_a_problem_of_many_groups_is_listed_once_after_worse_ones()
    {
        var region = Region(nodes: 3, groups: 6);
        region = region with
        {
            Nodes = [region.Nodes[0], region.Nodes[1], region.Nodes[2] with { IsReachable = false }],
            Groups = [.. region.Groups.Select(group => WithProblem(group, GroupHealth.Degraded, "n2 is unreachable"))],
        };
        region = Change(region, 1, group => WithProblem(group, GroupHealth.Leaderless, "it has no leader") with { Leader = null });
        region = Change(region, 2, group => WithProblem(group, GroupHealth.Faulty, "the disk is full"));

        var section = Render(region);

        Assert.Equal(Enumerable.Repeat("unreachable", 7), RowOf(section, "n2 unreachable"));
        Assert.Equal(["degraded", "degraded", "leaderless", "faulty"], RowOf(section, "Health").Take(4));
        Assert.Equal(
            [["1", "it has no leader"], ["2", "the disk is full"], ["placement, 0, 3, 4 and 1 more", "n2 is unreachable"]],
            TableOf(section, "Problems"));
    }

    [Fact]
    public void A_region_on_one_node_has_one_row() =>
        Assert.Equal(["leads", "leads", "leads"], RowOf(Render(Region(nodes: 1, groups: 2)), "n0 this host"));

    [Fact]
    public void A_host_that_is_not_among_the_nodes_says_that_it_has_no_replicas()
    {
        var section = Render(Region(nodes: 3, groups: 2) with { Node = "proxy" });

        Assert.Contains("This host has no replicas.", section.Value);
        Assert.DoesNotContain("this host", section.Value);
    }

    [Theory]
    [InlineData(RegionNodeState.Removed, "This host is n0, which has been removed.")]
    [InlineData(RegionNodeState.Active, "This host is n0.")]
    public void A_host_that_has_been_removed_says_so(RegionNodeState state, string sentence)
    {
        var region = Region(nodes: 3, groups: 2);

        Assert.Contains(sentence, Render(region with { Nodes = [region.Nodes[0] with { State = state }, .. region.Nodes.Skip(1)] }).Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_group_may_have_an_unseen_leader_only_if_one_of_its_nodes_is_unreachable(bool isReachable)
    {
        var region = Change(Region(nodes: 3, groups: 2), 0, group => group with { Leader = null, Health = GroupHealth.Leaderless });

        var section = Render(region with { Nodes = [.. region.Nodes.Take(2), region.Nodes[2] with { IsReachable = isReachable }] });

        Assert.Equal(!isReachable, section.Value.Contains("may have one on a node that this host cannot reach"));
    }

    [Fact]
    public void A_long_problem_is_not_cut_within_a_character()
    {
        var problem = new string('x', 119) + "😀 and more";

        var section = Render(Change(Region(nodes: 3, groups: 2), 0, group => WithProblem(group, GroupHealth.Faulty, problem)));

        Assert.Contains(TooltipsOf(section), tooltip => tooltip.EndsWith("xx…", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(3, 64, 1, "Group 63")]
    [InlineData(3, 65, 2, "Group 64")]
    [InlineData(6, 256, 4, "Group 255")]
    [InlineData(3, 257, 3, "Group 256")]
    [InlineData(10, 4096, 2, "Groups 4064 to 4095")]
    [InlineData(30, 4096, 1, "Groups 4032 to 4095")]
    public void Groups_continue_in_further_bands_and_then_share_columns(int nodes, int groups, int bands, string lastColumn)
    {
        var section = Render(Region(nodes, groups));

        Assert.Equal(bands, section.Descendants("div").Count(element => StyleOf(element) == "band"));
        Assert.StartsWith($"{lastColumn}:", TooltipsOf(section).Last(tooltip => tooltip.Contains("healthy")));
    }

    [Fact]
    public void A_shared_column_hides_neither_the_one_group_without_a_leader_nor_the_one_move()
    {
        var region = Region(nodes: 10, groups: 4096);
        region = Change(region, 40, group => WithProblem(group, GroupHealth.Leaderless, "it has no leader") with { Leader = null });
        region = Change(region, 70, group => Moving(group, from: "n2", to: "n9"));

        var section = Render(region);

        Assert.Equal(["healthy", "healthy", "leaderless", "healthy"], RowOf(section, "Health").Take(4));
        Assert.Contains("arrives", RowOf(section, "n9")[3]);
        Assert.Contains(TooltipsOf(section), tooltip => tooltip.StartsWith("Groups 32 to 63: healthy (31), no leader (1)"));
        Assert.Contains("sums up 32 groups", section.Value);
    }

    [Fact]
    public void The_largest_region_stays_small_when_each_group_moves_and_has_a_problem_of_its_own()
    {
        var region = Region(nodes: 10, groups: 4096);
        var groups = region.Groups
            .Select(group => Moving(group, from: group.Nodes[1], to: $"n{(group.Number + 5) % 10}"))
            .Select(group => WithProblem(group, GroupHealth.Faulty, $"{group.Number}".PadRight(400, 'x')));

        var html = RegionSection.Render(region with { Groups = [.. groups] });

        var section = XElement.Parse(html);
        Assert.InRange(html.Length, 1, 250_000);
        Assert.Equal(RegionSection.MaxRows, TableOf(section, "Problems (the first 20 of 4097)").Count);
        Assert.Equal(RegionSection.MaxRows, TableOf(section, "Moves (the first 20 of 4097)").Count);
    }

    [Fact]
    public void No_text_becomes_markup()
    {
        const string text = "\"'><img src=x>&";
        var group = new RegionGroup(0, [text], text, new Term(1)) { IsMoving = true, Arriving = [text], Leaving = [text] };
        var node = new RegionNode(text, text, RegionNodeState.Active, IsReachable: true) { Problem = text };
        var region = new RegionStatus(text, text, [node], [WithProblem(group, GroupHealth.Faulty, text)]) { BlockedMoves = [text] };

        Assert.Contains($"Group 0 on {text}: leader, leaving", TooltipsOf(Render(region)));
        Assert.Contains(text, Render(region with { WaitReason = text }).Element("p")!.Value);
    }

    /// <summary>A healthy region. The placement's replicas begin on n0, those of group 0 on n1, and so on. The first one leads.</summary>
    private static RegionStatus Region(int nodes, int groups)
    {
        var ids = Enumerable.Range(0, nodes).Select(node => $"n{node}").ToList();
        var all = Enumerable.Range(0, groups + 1).Select(position =>
        {
            var holders = Enumerable.Range(position, Math.Min(nodes, 3)).Select(node => ids[node % nodes]).ToList();
            return new RegionGroup(RegionGroup.Placement + position, holders, Leader: holders[0], new Term(1));
        });
        var members = ids.Select(id => new RegionNode(id, $"akka.tcp://app@{id}:5001", RegionNodeState.Active, IsReachable: true));
        return new RegionStatus("accounts", "n0", [.. members], [.. all]);
    }

    private static RegionStatus Change(RegionStatus region, int number, Func<RegionGroup, RegionGroup> change) =>
        region with { Groups = [.. region.Groups.Select(group => group.Number == number ? change(group) : group)] };

    private static RegionGroup Moving(RegionGroup group, string from, string to) =>
        group with { IsMoving = true, Nodes = [.. group.Nodes.Except([from]), to], Leaving = [from], Arriving = [to] };

    private static RegionGroup WithProblem(RegionGroup group, GroupHealth health, string problem) =>
        group with { Health = health, Problem = problem };

    /// <summary>The section is also XML, so a tag that is left open, or a text that is not encoded, fails here.</summary>
    private static XElement Render(RegionStatus region) => XElement.Parse(RegionSection.Render(region));

    /// <summary>Returns the styles of a row's cells in the first band, beginning with the placement.</summary>
    private static List<string> RowOf(XElement section, string label)
    {
        var start = section.Descendants("b").First(element => element.Value.Trim() == label);
        return [.. start.ElementsAfterSelf().TakeWhile(element => element.Name != "b").Select(StyleOf)];
    }

    private static string StyleOf(XElement element) => element.Attribute("class")?.Value ?? "";

    private static IEnumerable<string> TooltipsOf(XElement section) =>
        section.Descendants("i").Attributes("title").Select(title => title.Value);

    private static IEnumerable<string> CaptionsOf(XElement section) => section.Descendants("caption").Select(caption => caption.Value);

    private static List<string[]> TableOf(XElement section, string caption)
    {
        var table = section.Elements("table").Single(element => element.Element("caption")!.Value == caption);
        return [.. table.Elements("tbody").Elements().Select(row => row.Elements().Select(cell => cell.Value).ToArray())];
    }
}
