using AkkaRaft.Messages;
using static AkkaRaft.Dashboard.Html;

namespace AkkaRaft.Dashboard;

/// <summary>Draws a region as a grid, with a row for each node and a column for each group. The style sheet has the symbols.</summary>
/// <remarks>The page reloads each second, so the number of cells has a limit. In a large region, several groups share a column.</remarks>
internal static class RegionPicture
{
    /// <summary>How many columns fit next to the placement's, as in the style sheet. Further ones continue in another band.</summary>
    private const int ColumnsPerBand = 64;
    private const int MaxBands = 4;

    /// <summary>How many rows of nodes all bands may have together, so that they fit on a screen. One band is always drawn.</summary>
    private const int MaxNodeRows = 24;
    private const int ColumnsPerNumber = 8;

    /// <summary>Each column may repeat the same problem. The table below the picture has all of its text.</summary>
    private const int MaxProblemLength = 120;

    private static readonly Mark Leader = new("leads", "leader");
    private static readonly Mark Follower = new("follows", "follower");
    private static readonly Mark Arriving = new("arrives", "arriving");
    private static readonly Mark Leaving = new("leaves", "leaving");
    private static readonly Mark Unreachable = new("unreachable", "unreachable");
    private static readonly Mark Healthy = new("healthy", "healthy");
    private static readonly Mark Degraded = new("degraded", "degraded or warning");
    private static readonly Mark Faulty = new("faulty", "faulty");
    private static readonly Mark Leaderless = new("leaderless", "no leader");

    public static string Render(RegionStatus region)
    {
        var groups = region.EntityGroups.ToList();
        var maxBands = Math.Clamp(MaxNodeRows / region.Nodes.Count, 1, MaxBands);
        var groupsPerColumn = (int)Math.Ceiling((double)groups.Count / (maxBands * ColumnsPerBand));
        RegionGroup[] placement = [.. region.Groups.Where(group => group.Number == RegionGroup.Placement)];

        // The later bands leave the placement's column empty, so that all columns line up.
        var bands = groups.Chunk(groupsPerColumn).Chunk(ColumnsPerBand)
            .Select((columns, band) => Band(region, [band == 0 ? placement : [], .. columns]));
        var label = "Groups by nodes. The tables below have the nodes, problems and moves as text.";

        // A narrow window scrolls the picture, and the keyboard can only scroll what it can focus.
        return $"""<div class="picture" role="img" aria-label="{label}" tabindex="0">{string.Concat(bands)}</div>"""
            + Legend(groupsPerColumn);
    }

    public static string NameOf(RegionGroup group) => group.Number == RegionGroup.Placement ? "placement" : $"{group.Number}";

    private static string Band(RegionStatus region, RegionGroup[][] columns)
    {
        var placement = columns[0].Length > 0 ? "P" : "";
        var numbers = columns.Skip(1).Chunk(ColumnsPerNumber).Select(run => $"""<span class="number">{run[0][0].Number}</span>""");
        var health = columns.Select(HealthCell);
        var nodes = region.Nodes.Select(node => NodeRow(node, node.Id == region.Node, columns));
        return $"""<div class="band"><b>Group</b><span>{placement}</span>{string.Concat(numbers)}"""
            + $"<b>Health</b>{string.Concat(health)}{string.Concat(nodes)}</div>";
    }

    private static string NodeRow(RegionNode node, bool isThisHost, RegionGroup[][] columns)
    {
        var note = node switch
        {
            { State: RegionNodeState.Removed } => "removed",
            { State: RegionNodeState.Lost } => "lost",
            { IsReachable: false } => "unreachable",
            { Problem: not null } => "problem",
            _ => isThisHost ? "this host" : "",
        };
        var style = node is { IsReachable: true, Problem: null } ? "" : "bad";
        var cells = columns.Select(column => ReplicaCell(node, column));
        return $"""<b class="{style}" title="{Text(node.Address)}">{Text(node.Id)} <small>{note}</small></b>{string.Concat(cells)}""";
    }

    private static string HealthCell(RegionGroup[] column)
    {
        if (column.MaxBy(group => group.Health) is not { } worst)
        {
            return "<span></span>";
        }

        var counts = Describe(column.Select(MarkOf), column);
        var problem = worst.Problem is { Length: > MaxProblemLength } text ? $"{StoredText.Cut(text, MaxProblemLength)}…" : worst.Problem;
        var details = column.Length == 1 ? $"{counts}, term {worst.Term}" : counts;
        return Cell([MarkOf(worst)], problem is null ? $"{NameOf(column)}: {details}" : $"{NameOf(column)}: {details}\n{problem}");
    }

    private static string ReplicaCell(RegionNode node, RegionGroup[] column)
    {
        var marks = column.SelectMany(group => MarksOf(group, node)).ToList();
        return marks.Count == 0 ? "<span></span>" : Cell(marks.Distinct(), $"{NameOf(column)} on {node.Id}: {Describe(marks, column)}");
    }

    private static Mark MarkOf(RegionGroup group) => group.Health switch
    {
        GroupHealth.Healthy => Healthy,
        GroupHealth.Warning or GroupHealth.Degraded => Degraded,
        GroupHealth.Faulty => Faulty,
        _ => Leaderless,
    };

    /// <summary>Returns the role of a group's replica on a node, and its part in a move. Returns nothing if it has none there.</summary>
    private static Mark[] MarksOf(RegionGroup group, RegionNode node)
    {
        var role = node switch
        {
            { IsReachable: false } => Unreachable,
            _ when group.Leader == node.Id => Leader,
            _ => Follower,
        };
        return node.Id switch
        {
            var id when group.Leaving.Contains(id) => [role, Leaving],
            var id when group.Arriving.Contains(id) => [role, Arriving],
            var id when group.Nodes.Contains(id) => [role],
            _ => [],
        };
    }

    private static string NameOf(RegionGroup[] column) => column switch
    {
        [{ Number: RegionGroup.Placement }] => "Placement",
        [var only] => $"Group {only.Number}",
        _ => $"Groups {column[0].Number} to {column[^1].Number}",
    };

    private static string Describe(IEnumerable<Mark> marks, RegionGroup[] column) => string.Join(
        ", ", marks.CountBy(mark => mark.Meaning).Select(count => column.Length == 1 ? count.Key : $"{count.Key} ({count.Value})"));

    /// <summary>Writes a cell. If it has several marks, the order of the style sheet decides which symbol it shows.</summary>
    private static string Cell(IEnumerable<Mark> marks, string tooltip) =>
        $"""<i class="{string.Join(' ', marks.Select(mark => mark.Style))}" title="{Text(tooltip)}"></i>""";

    private static string Legend(int groupsPerColumn)
    {
        var shared = groupsPerColumn == 1 ? "" : $" Each other column sums up {groupsPerColumn} groups: point at a cell for the counts.";
        return LegendOf("Health", [Healthy, Degraded, Faulty, Leaderless])
            + LegendOf("Replica", [Leader, Follower, Arriving, Leaving, Unreachable])
            + $"""<p class="legend">P is the group that stores the placement.{shared}</p>""";
    }

    private static string LegendOf(string subject, Mark[] marks)
    {
        var items = marks.Select(mark => $"""<span><i class="{mark.Style}"></i> {mark.Meaning}</span>""");
        return $"""<p class="legend"><span>{subject}:</span>{string.Concat(items)}</p>""";
    }

    /// <summary>A symbol: its class in the style sheet, and its words in the legend and in tooltips.</summary>
    private sealed record Mark(string Style, string Meaning);
}
