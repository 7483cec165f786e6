using AkkaRaft.Server;
using static AkkaRaft.Dashboard.Html;

namespace AkkaRaft.Dashboard;

/// <summary>Writes the page, and its section for each state machine.</summary>
internal static class DashboardPage
{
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

    public static string Section(ClusterOverview cluster)
    {
        var name = Text(cluster.Name);
        var content = cluster.Own is { } own
            ? Content(cluster, own)
            : """<p class="bad">This host's server does not answer. It may be reading its journal, or waiting for its database.</p>""";
        return $"""<section aria-label="{name}"><h2>{name}</h2>{content}</section>""";
    }

    private static string Content(ClusterOverview cluster, RaftStatus own)
    {
        var state = ClusterState.Of([.. cluster.Members.Select(member => member.Status).OfType<RaftStatus>()]);
        var entries = cluster.WhyNoEntries is { } why
            ? $"<p>The entries cannot be shown. {Text(why)}</p>"
            : EntryTables.Render(cluster.Entries, own);

        // Only the leader knows whether a handler fails.
        var events = Events(state is { Leader: not null, Best: { } leader } ? leader : own);
        return Summary(state, own) + Problems(cluster) + MemberTable.Render(cluster.Members, state) + events + entries;
    }

    private static string Summary(ClusterState state, RaftStatus own)
    {
        var style = state is { Leader: not null, HasQuorum: true } ? "" : "bad";
        var host = state switch
        {
            _ when MemberTable.IsOutside(own.Server, state) => $"This host is {own.Server}, which is not a member.",
            { HasQuorum: false, Best.History: not 0 } => $"This host is {own.Server}. If only it is cut off, the others may still work.",
            _ => $"This host is {own.Server}.",
        };
        return $"""<p><span class="{style}">{Text(state.ToText())}</span> {Text(host)}</p>""";
    }

    private static string Problems(ClusterOverview cluster)
    {
        var items = string.Concat(cluster.Members.SelectMany(ProblemsOf).Distinct().Select(problem => $"<li>{Text(problem)}</li>"));
        return items.Length == 0 ? "" : $"""<ul class="problems" aria-label="Problems">{items}</ul>""";
    }

    private static IEnumerable<string> ProblemsOf(MemberView member) => member switch
    {
        { Stranger: { } stranger } => [$"The address of {member.Member.Id} is answered by {stranger}"],
        { Status: null } => [$"{member.Member.Id} does not answer"],
        { Status.DownReason: HealthProbes.Starting } => [$"{member.Member.Id} is starting"],
        { Status.DownReason: { } down } => [$"{member.Member.Id} is down: {down}"],
        { Status: var status } => status.Problems.Select(problem => problem.Description),
    };

    private static string Events(RaftStatus status)
    {
        var counts = status is { PendingTimers: 0, LastEventPosition: 0 }
            ? ""
            : $"<p>Pending timers: {status.PendingTimers}. Last event: {status.LastEventPosition}.</p>";
        var rows = status.EventHandlers.Select(handler => handler.Error is null
            ? Row("", handler.Name, handler.Position, handler.Backlog, "")
            : Row("bad", handler.Name, handler.Position, handler.Backlog, $"at event {handler.FailedPosition}"));
        return counts + Table("Event handlers", ["Name", "Position", "Backlog", "Fails"], rows);
    }
}
