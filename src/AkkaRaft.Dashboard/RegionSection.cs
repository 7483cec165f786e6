using static AkkaRaft.Dashboard.Html;

namespace AkkaRaft.Dashboard;

/// <summary>Writes a region's part of the page: its picture, and below it the nodes, problems and moves as text.</summary>
internal static class RegionSection
{
    /// <summary>How many problems, and how many moves, the page lists. <c>akkaraft groups</c> has them all.</summary>
    public const int MaxRows = 20;

    /// <summary>How many groups a problem names. A node that is down gives the same problem to all of its groups.</summary>
    private const int MaxNamedGroups = 4;

    public static string Render(RegionStatus region)
    {
        // A state machine of the same host may have the same name.
        var name = $"Region {Text(region.Name)}";
        var content = region.WaitReason is { } why
            ? $"""<p class="bad">Waiting: {Text(why)}.</p>"""
            : Summary(region) + RegionPicture.Render(region) + Nodes(region) + Problems(region) + Moves(region);
        return $"""<section aria-label="{name}"><h2>{name}</h2>{content}</section>""";
    }

    private static string Summary(RegionStatus region)
    {
        var moving = region.Groups.Count(group => group.IsMoving);
        var troubled = region.GroupsWithProblems.Count();

        // A proxy is not among the nodes, and neither is a node that has not been added yet.
        var host = region.Nodes.FirstOrDefault(node => node.Id == region.Node) switch
        {
            null => "has no replicas",
            { State: RegionNodeState.Removed } => $"is {Text(region.Node)}, which has been removed",
            _ => $"is {Text(region.Node)}",
        };
        return $"<p>{region.EntityGroups.Count()} groups, {moving} moving, {troubled} with a problem. This host {host}.</p>"
            + UnseenLeaders(region)
            + string.Concat(region.BlockedMoves.Select(wait => $"<p>Waiting: {Text(wait)}.</p>"));
    }

    /// <summary>Each node reports only its own leaders, so a leader that this host cannot reach looks like none.</summary>
    private static string UnseenLeaders(RegionStatus region)
    {
        var unreachable = region.Nodes.Where(node => !node.IsReachable).Select(node => node.Id).ToHashSet();
        return region.Groups.Any(group => group.Leader is null && group.Nodes.Any(unreachable.Contains))
            ? "<p>A group that shows no leader may have one on a node that this host cannot reach.</p>"
            : "";
    }

    private static string Nodes(RegionStatus region)
    {
        var rows = region.Nodes.Select(node => Row(
            node is { IsReachable: true, Problem: null } ? "" : "bad", node.Id,
            node.Problem is null ? $"{node.State}" : $"{node.State}: {node.Problem}",
            node.IsReachable ? "yes" : "no", region.ReplicasOn(node.Id), region.LeadersOn(node.Id), node.Address));
        return Table("Nodes", ["Node", "State", "Reachable", "Replicas", "Leaders", "Address"], rows);
    }

    private static string Problems(RegionStatus region)
    {
        var rows = region.GroupsWithProblems.GroupBy(group => group.Problem).Select(same => Row("bad", NamesOf([.. same]), same.Key ?? ""));
        return LimitedTable("Problems", ["Groups", "Problem"], [.. rows]);
    }

    private static string Moves(RegionStatus region)
    {
        var rows = region.Groups.Where(group => group.IsMoving).Select(group => Row(
            "", RegionPicture.NameOf(group), string.Join(' ', group.Leaving), string.Join(' ', group.Arriving),
            string.Join(' ', group.Nodes.Except(group.Arriving))));
        return LimitedTable("Moves", ["Group", "Leaving", "Arriving", "Staying"], [.. rows]);
    }

    private static string NamesOf(List<RegionGroup> groups)
    {
        var named = string.Join(", ", groups.Take(MaxNamedGroups).Select(RegionPicture.NameOf));
        return groups.Count > MaxNamedGroups ? $"{named} and {groups.Count - MaxNamedGroups} more" : named;
    }

    private static string LimitedTable(string caption, string[] columns, List<TableRow> rows)
    {
        var shown = rows.Count > MaxRows ? $"{caption} (the first {MaxRows} of {rows.Count})" : caption;
        return Table(shown, columns, rows.Take(MaxRows));
    }
}
