using System.Globalization;
using System.Net;
using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Wire;

namespace AkkaRaft.Dashboard;

/// <summary>Writes the page. Every text from a server passes through <see cref="Text"/>, because commands come from users.</summary>
internal static class DashboardPage
{
    private const int MaxContentLength = 200;
    private const int MaxGroups = 20;
    private const int MaxOwnEntries = 5;

    public static string Render(IReadOnlyList<ClusterOverview> clusters, IReadOnlyList<RegionStatus> regions, string path)
    {
        var sections = string.Concat(
            clusters.Select(Section).Concat(regions.Select(Section)).DefaultIfEmpty("<p>This host runs no state machine.</p>"));
        return $"""
            <!doctype html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>Raft</title>
            <link rel="stylesheet" href="{Text(path)}/dashboard.css">
            <script src="{Text(path)}/dashboard.js" defer></script>
            </head>
            <body>
            <header><h1>Raft</h1><p id="connection" class="bad" role="status"></p></header>
            <main>{sections}</main>
            </body>
            </html>
            """;
    }

    private static string Section(ClusterOverview cluster)
    {
        var name = Text(cluster.Name);
        var content = cluster.Own is { } own
            ? Summary(cluster, own) + Problems(cluster) + Members(cluster, own) + Events(cluster, own) + Entries(cluster, own)
            : """<p class="bad">This host's server does not answer. It may be reading its journal, or waiting for its database.</p>""";
        return $"""<section aria-label="{name}"><h2>{name}</h2>{content}</section>""";
    }

    private static string Section(RegionStatus region)
    {
        var name = Text(region.Name);
        var content = region.WhyWaiting is { } why ? $"""<p class="bad">Waiting: {Text(why)}.</p>""" : Nodes(region) + Groups(region);
        return $"""<section aria-label="{name}"><h2>{name}</h2>{content}</section>""";
    }

    private static string Nodes(RegionStatus region)
    {
        var moving = region.Groups.Count(group => group.IsMoving);
        var troubled = region.Troubled.Count();
        var rows = region.Nodes.Select(node => Row(
            node is { IsReachable: true, Problem: null } ? "" : "bad", node.Id,
            node.Problem is null ? $"{node.State}" : $"{node.State}: {node.Problem}",
            node.IsReachable ? "yes" : "no", region.ReplicasOn(node.Id), region.LeadersOn(node.Id), node.Address));
        return $"<p>{region.EntityGroups.Count()} groups, {moving} moving, {troubled} with a problem. This host is {Text(region.Node)}.</p>"
            + string.Concat(region.Waits.Select(wait => $"<p>Waiting: {Text(wait)}.</p>"))
            + Table("Nodes", ["Node", "State", "Reachable", "Replicas", "Leaders", "Address"], rows);
    }

    private static string Groups(RegionStatus region)
    {
        var listed = region.Troubled.Union(region.Groups.Where(group => group.IsMoving));
        var rows = listed.Take(MaxGroups).Select(group => Row(
            group.Problem is null ? "" : "bad", group.Number == RegionGroup.Placement ? "placement" : group.Number, group.Term,
            group.Leader ?? "none", string.Join(' ', group.Nodes), group.Problem ?? "moving"));
        return Table("Groups with a problem or a move", ["Group", "Term", "Leader", "Nodes", "Note"], rows);
    }

    private static string Summary(ClusterOverview cluster, RaftStatus own)
    {
        var leader = LeaderOf(cluster);
        var leadership = leader is null
            ? """<span class="bad">There is no leader.</span>"""
            : $"{Text(leader.Server)} is the leader of term {leader.Term}.";
        return $"<p>{leadership} This host is {Text(own.Server)} of the cluster {Text(own.ClusterId)}.</p>";
    }

    private static RaftStatus? LeaderOf(ClusterOverview cluster) => cluster.Members.Select(member => member.Status)
        .Where(status => status is { Down: null, Role: RaftRole.Leader })
        .MaxBy(status => status!.Term);

    private static string Problems(ClusterOverview cluster)
    {
        var items = string.Concat(cluster.Members.SelectMany(ProblemsOf).Distinct().Select(problem => $"<li>{Text(problem)}</li>"));
        return items.Length == 0 ? "" : $"""<ul class="problems" aria-label="Problems">{items}</ul>""";
    }

    private static IEnumerable<string> ProblemsOf(MemberView member) => member.Status switch
    {
        null => [$"{member.Member.Id} does not answer"],
        { Down: { } down } => [$"{member.Member.Id} is down: {down}"],
        var status => status.Problems.Select(problem => problem.Description),
    };

    private static string Members(ClusterOverview cluster, RaftStatus own)
    {
        var committed = cluster.Members.Select(member => member.Status?.CommitIndex ?? LogIndex.Zero).DefaultIfEmpty().Max();
        var rows = cluster.Members.Select(member => member.Status is { Down: null } status
            ? Row(
                status.Role == RaftRole.Leader ? "leader" : "", member.Member.Id, RoleOf(status, own), status.Term, status.LastLogIndex,
                status.CommitIndex, status.LastApplied, Math.Max(0, committed - status.LastApplied), member.Member.Address)
            : Row("bad", member.Member.Id, member.Status is null ? "no answer" : "down", "", "", "", "", "", member.Member.Address));
        return Table("Members", ["Member", "Role", "Term", "Last entry", "Committed", "Applied", "Lag", "Address"], rows);
    }

    private static string RoleOf(RaftStatus status, RaftStatus own) =>
        own.Learners.Contains(status.Server) ? "Learner" : status.Role.ToString();

    private static string Events(ClusterOverview cluster, RaftStatus own)
    {
        // Only the leader knows whether a handler fails.
        var status = LeaderOf(cluster) ?? own;
        var counts = status is { PendingTimers: 0, LastEventPosition: 0 }
            ? ""
            : $"<p>Pending timers: {status.PendingTimers}. Last event: {status.LastEventPosition}.</p>";
        var rows = status.EventHandlers.Select(handler => handler.Error is null
            ? Row("", handler.Name, handler.Position, handler.Backlog, "")
            : Row("bad", handler.Name, handler.Position, handler.Backlog, $"at event {handler.FailedPosition}"));
        return counts + Table("Event handlers", ["Name", "Position", "Backlog", "Fails"], rows);
    }

    private static string Entries(ClusterOverview cluster, RaftStatus own)
    {
        if (cluster.WhyNoEntries is { } why)
        {
            return $"<p>The entries cannot be shown. {Text(why)}</p>";
        }

        var skipped = cluster.Entries.Where(entry => entry.Index <= own.CommitIndex).Select(SkippedBy).ToHashSet();
        var latest = cluster.Entries.Reverse().ToList();
        var commands = latest.Where(entry => entry.IsCommand).Take(ClusterReader.ShownCommands).ToList();

        // The log of the key-value store, for example, has no times.
        var hasTimes = commands.Exists(entry => entry.UtcTicks > 0);
        string[] columns = ["Index", "Term", "State", "Name", "Content"];
        var commandRows = commands.Select(entry => RowOf(entry, NameOf(entry), hasTimes));
        var ownRows = latest.Where(entry => !entry.IsCommand).Take(MaxOwnEntries).Select(entry => RowOf(entry, entry.Kind, hasTime: false));
        var commandTable = commands.Count == 0
            ? "<p>The latest entries have no command.</p>"
            : Table("Latest commands", hasTimes ? ["Time (UTC)", .. columns] : columns, commandRows);
        return commandTable + Table("AkkaRaft's own entries", columns, ownRows);

        TableRow RowOf(RaftLogEntry entry, string name, bool hasTime)
        {
            var state = skipped.Contains(entry.Index.Value) ? "skipped" : StateOf(entry, own);
            object[] cells = [entry.Index, entry.Term, state, name, ContentOf(entry)];
            return new TableRow(state is "failed" or "skipped" ? "bad" : "", hasTime ? [TimeOf(entry), .. cells] : cells);
        }
    }

    private static string NameOf(RaftLogEntry command) => command.Kind == EntryPrinter.TimerKind ? $"{command.Name} (timer)" : command.Name;

    private static string ContentOf(RaftLogEntry entry) => entry.Json switch
    {
        "{}" => "",
        { Length: > MaxContentLength } => $"{entry.Json[..MaxContentLength]}…",
        var json => json,
    };

    private static string TimeOf(RaftLogEntry entry)
    {
        var time = new DateTime(entry.UtcTicks, DateTimeKind.Utc);
        var format = time.Date == DateTime.UtcNow.Date ? "HH:mm:ss" : "yyyy-MM-dd HH:mm:ss";
        return entry.UtcTicks == 0 ? "" : time.ToString(format, CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the index of the entry that this one skips, or null.</summary>
    private static long? SkippedBy(RaftLogEntry entry) =>
        entry is { Kind: "skip", IsTruncated: false } ? JsonElement.Parse(entry.Json).GetProperty("entry").GetInt64() : null;

    private static string StateOf(RaftLogEntry entry, RaftStatus own) => entry.Index switch
    {
        var index when index == own.StateMachineFailure?.Index => "failed",
        var index when index <= own.LastApplied => "applied",
        var index when index <= own.CommitIndex => "committed",
        _ => "not committed",
    };

    private static string Table(string caption, string[] columns, IEnumerable<TableRow> rows)
    {
        var head = string.Concat(columns.Select(column => $"""<th scope="col">{column}</th>"""));
        var body = string.Concat(rows.Select(row => $"""<tr class="{row.Style}">{string.Concat(columns.Zip(row.Cells, Cell))}</tr>"""));
        return body.Length == 0 ? "" : $"<table><caption>{caption}</caption><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>";
    }

    /// <summary>Writes a cell with its column's label. A narrow window has no columns, and shows the label before each value.</summary>
    private static string Cell(string column, object value) => $"""<td data-label="{column}">{Text(value)}</td>""";

    private static TableRow Row(string style, params object[] cells) => new(style, cells);

    private static string Text(object value) => WebUtility.HtmlEncode(value.ToString() ?? "");

    private sealed record TableRow(string Style, object[] Cells);
}
