using System.Globalization;
using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Wire;
using static AkkaRaft.Dashboard.Html;

namespace AkkaRaft.Dashboard;

/// <summary>Writes the page, and its section for each state machine.</summary>
internal static class DashboardPage
{
    private const int MaxContentLength = 200;
    private const int MaxOwnEntries = 5;

    public static string Render(IReadOnlyList<ClusterOverview> clusters, IReadOnlyList<RegionStatus> regions, string path)
    {
        var sections = clusters.Select(Section).Concat(regions.Select(RegionSection.Render))
            .DefaultIfEmpty("<p>This host runs no state machine.</p>");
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
            <main>{string.Concat(sections)}</main>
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

    private static string Summary(ClusterOverview cluster, RaftStatus own)
    {
        var leader = LeaderOf(cluster);
        var leadership = leader is null
            ? """<span class="bad">There is no leader.</span>"""
            : $"{Text(leader.Server)} is the leader of term {leader.Term}.";
        return $"<p>{leadership} This host is {Text(own.Server)} of the cluster {Text(own.ClusterId)}.</p>";
    }

    private static RaftStatus? LeaderOf(ClusterOverview cluster) => cluster.Members.Select(member => member.Status)
        .Where(status => status is { DownReason: null, Role: RaftRole.Leader })
        .MaxBy(status => status!.Term);

    private static string Problems(ClusterOverview cluster)
    {
        var items = string.Concat(cluster.Members.SelectMany(ProblemsOf).Distinct().Select(problem => $"<li>{Text(problem)}</li>"));
        return items.Length == 0 ? "" : $"""<ul class="problems" aria-label="Problems">{items}</ul>""";
    }

    private static IEnumerable<string> ProblemsOf(MemberView member) => member.Status switch
    {
        null => [$"{member.Member.Id} does not answer"],
        { DownReason: { } down } => [$"{member.Member.Id} is down: {down}"],
        var status => status.Problems.Select(problem => problem.Description),
    };

    private static string Members(ClusterOverview cluster, RaftStatus own)
    {
        var committed = cluster.Members.Select(member => member.Status?.CommitIndex ?? LogIndex.Zero).DefaultIfEmpty().Max();
        var rows = cluster.Members.Select(member => member.Status is { DownReason: null } status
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
}
