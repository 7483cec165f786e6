using System.Text.Json;
using AkkaRaft.Diagnostics;
using Spectre.Console;

namespace AkkaRaft.Node.Commands.Monitoring;

internal sealed record NodeReport(
    string Contact, string Name, RaftStatus? Status, int? ProcessId = null, string? Ended = null, string? LastOutput = null);

internal static class StatusReport
{
    private const int NotableBacklog = 4096;

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>Omits the digest if the state machine lags too much to compute it in time. Null if the node does not respond.</summary>
    public static async Task<RaftStatus?> AskAsync(RaftClient client, string contact, CancellationToken cancellation)
    {
        var plain = AskAsync(client, contact, withDigest: false, cancellation);
        return await AskAsync(client, contact, withDigest: true, cancellation) ?? await plain;
    }

    public static async Task<RaftStatus?> AskAsync(RaftClient client, string contact, bool withDigest, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Patience);
        try
        {
            return await client.StatusAsync(contact, withDigest, deadline.Token);
        }
        catch (Exception failure) when (failure is ContactUnreachableException or OperationCanceledException)
        {
            return null;
        }
    }

    public static Table ToTable(IEnumerable<NodeReport> reports)
    {
        var all = reports.ToList();
        var notes = all.Select(report => NotesOn(report, all)).ToList();
        var hasProcesses = all.Exists(report => report.ProcessId is not null || report.Ended is not null);
        var hasNotes = notes.Exists(note => note.Length > 0);
        var table = new Table().Border(TableBorder.Rounded);
        table.AddColumns("node", "address", "role", "term", "last index", "lag", "commit", "applied", "snapshot", "free disk", "leader");
        table.AddColumns([.. hasProcesses ? ["pid"] : Array.Empty<string>(), .. hasNotes ? ["note"] : Array.Empty<string>()]);
        foreach (var (report, note) in all.Zip(notes))
        {
            string[] cells = report.Status switch
            {
                { Down: { } reason } down => NoFigures(down.Server.Value, $"[red]down: {Escape(reason)}[/]"),
                { } status =>
                [
                    Escape(status.Server.Value), RoleOf(status), $"{status.Term}", $"{status.LastLogIndex}",
                    LagOf(report, all)?.ToString() ?? "-", $"{status.CommitIndex}", $"{status.LastApplied}", SnapshotOf(status),
                    DiskOf(status), Escape(status.Leader?.Value ?? "-"),
                ],
                _ => NoFigures(report.Name, report.Ended is { } ended ? $"[red]{Escape(ended)}[/]" : "[grey]no answer[/]"),
            };
            table.AddRow([
                cells[0], Escape(ContactPoint.ShortName(report.Contact)), .. cells[1..],
                .. hasProcesses ? [report.ProcessId?.ToString() ?? "-"] : Array.Empty<string>(),
                .. hasNotes ? [Escape(note)] : Array.Empty<string>(),
            ]);
        }

        return table;

        static string[] NoFigures(string name, string why) => [Escape(name), why, .. Enumerable.Repeat("-", 8)];
    }

    public static void Write(IReadOnlyList<NodeReport> reports)
    {
        Console.WriteLine(ClusterSummary.Of(reports).ToText());
        Write(ToTable(reports));
        foreach (var advice in AdviceOn(reports))
        {
            Console.WriteLine(advice);
        }
    }

    public static void Write(Table table)
    {
        var console = AnsiConsole.Console;
        if (Console.IsOutputRedirected)
        {
            console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, ColorSystem = ColorSystemSupport.NoColors });
            console.Profile.Width = 160;
        }

        console.Write(table);
        console.WriteLine();
    }

    public static string ToLine(NodeReport report) => report.Status is { Down: { } why } down
        ? $"{down.Server}: down, {why}"
        : report.Status is { } status
        ? $"{status.Server}: {RoleText(status)}, term {status.Term}, leader {status.Leader?.Value ?? "unknown"}"
            + (report.ProcessId is { } pid ? $", pid {pid}" : "") + (status.IsDiskFull ? ", disk full" : "")
            + (status.Formation is { } formation ? $", {FormationText.Of(status.Server, formation)}" : "")
        : $"{report.Name}: {report.Ended ?? "no answer"}{(report.LastOutput is { } words ? $", {words}" : "")}";

    public static string ToJson(IReadOnlyList<NodeReport> all) => JsonSerializer.Serialize(new
    {
        cluster = ToJson(ClusterSummary.Of(all)),
        nodes = all.Select(report => new
        {
            contact = report.Contact,
            answered = report.Status is not null,
            down = report.Status?.Down,
            lastFailure = report.Status?.LastFailure,
            node = report.Status?.Server.Value,
            role = report.Status?.Role.ToString().ToLowerInvariant(),
            member = report.Status is { Down: null } status ? MembershipOf(status) : null,
            term = report.Status?.Term.Value,
            lastIndex = report.Status?.LastLogIndex.Value,
            lag = LagOf(report, all),
            commit = report.Status?.CommitIndex.Value,
            applied = report.Status?.LastApplied.Value,
            snapshot = report.Status?.SnapshotIndex.Value,
            unapplied = report.Status?.UnappliedEntries,
            unappliedBytes = report.Status?.UnappliedBytes,
            leader = report.Status?.Leader?.Value,
            diskFull = report.Status?.IsDiskFull,
            freeDiskBytes = report.Status?.FreeDiskBytes,
            note = NotesOn(report, all) is { Length: > 0 } note ? note : null,
            rules = report.Status?.Rules,
            latestRules = report.Status?.LatestRules,
            failedAt = report.Status?.StateMachineFailure?.Index.Value,
            divergedAt = report.Status?.Divergence?.FirstDifferent.Value,
            digest = report.Status?.Digest,
        }),
        advice = AdviceOn(all),
    });

    private static object ToJson(ClusterSummary summary) => new
    {
        id = summary.ClusterId,
        leader = summary.Leader?.Value,
        term = summary.Term.Value,
        voters = summary.Voters,
        answering = summary.Answering,
        quorum = summary.HasQuorum,
    };

    private static long? LagOf(NodeReport report, IReadOnlyList<NodeReport> all) =>
        LeaderIn(all) is { } leader && ProgressOf(report, leader) is { MatchIndex.Value: > 0 } progress
            ? Math.Max(0, leader.LastLogIndex - progress.MatchIndex)
            : null;

    private static RaftStatus? LeaderIn(IReadOnlyList<NodeReport> all) => all.Select(report => report.Status).OfType<RaftStatus>()
        .Where(status => status is { Down: null, Role: Core.RaftRole.Leader }).MaxBy(status => status.Term);

    private static RaftMemberProgress? ProgressOf(NodeReport report, RaftStatus? leader)
    {
        var name = report.Status?.Server.Value ?? report.Name;
        return leader?.Progress.FirstOrDefault(member => member.Id.Value == name);
    }

    private static IEnumerable<string> AdviceOn(IReadOnlyList<NodeReport> all) =>
        AdviceOnLostMembers(all).Concat(LostMajority.Of(all) is { } lost ? [lost.ToText()] : []).Concat(
            all.SelectMany(report => new object?[] { report.Status?.StateMachineFailure, report.Status?.Divergence }).OfType<object>()
                .Select(fault => $"Error: {fault}").Distinct())
            .Concat(all.Any(report => report.Status is { OtherHistories.Count: > 0 }) ? [FormationText.OtherHistoryAdvice] : []);

    private static IEnumerable<string> AdviceOnLostMembers(IReadOnlyList<NodeReport> all) =>
        all.Where(report => report.Status is { Down: null, Role: Core.RaftRole.Leader }).MaxBy(report => report.Status!.Term) is { } leader
            ? leader.Status!.LostMembers.Select(member =>
                $"{member} has not responded for a minute. If it is gone for good: akkaraft member remove {member}"
                    + $" --contact {ContactPoint.ShortName(leader.Contact)}")
            : [];

    public static string MembershipOf(RaftStatus status) => status.Membership switch
    {
        Core.MembershipStatus.None => "waiting",
        var membership => membership.ToString().ToLowerInvariant(),
    };

    public static string InstallText(RaftMemberProgress progress)
    {
        const double bytesPerMebibyte = 1024 * 1024;
        return $"is receiving the snapshot at {progress.InstallingIndex}: {progress.InstalledBytes / bytesPerMebibyte:0.0} of "
            + $"{progress.SnapshotBytes / bytesPerMebibyte:0.0} MiB";
    }

    private static string NotesOn(NodeReport report, IReadOnlyList<NodeReport> all)
    {
        var progress = ProgressOf(report, LeaderIn(all));
        var notes = new List<string>();
        if (report.Status is { Formation: { } formation } waiting)
        {
            notes.Add(FormationText.Of(waiting.Server, formation));
        }

        if (report.Status is { OtherHistories.Count: > 0 } other)
        {
            var refused = other.OtherHistories.Select(found => $"{found.Member} (history {found.History:x})");
            notes.Add($"has history {other.History:x}, and refuses {string.Join(", ", refused)}");
        }

        if (report.Status is { LastFailure: { } failure })
        {
            notes.Add($"has failed: {failure}");
        }

        if (report.Status is { LatestRules: > 1 and var latest, Rules: var rules })
        {
            notes.Add(latest > rules ? $"rules {rules}, supports {latest}" : $"rules {rules}");
        }

        if (report.LastOutput is { } words)
        {
            notes.Add(words);
        }

        if (report.Status is { UnappliedEntries: >= NotableBacklog } lagging)
        {
            notes.Add($"{lagging.UnappliedEntries} entries ({lagging.UnappliedBytes / 1024.0 / 1024.0:0.0} MiB) waiting to be applied");
        }

        if (report.Status is { IsSnapshotUnreadable: true })
        {
            notes.Add("its snapshot is damaged and is being replaced");
        }

        if (progress is { InstallingIndex.Value: > 0 })
        {
            notes.Add(InstallText(progress));
        }

        return string.Join("; ", notes);
    }

    private static string RoleText(RaftStatus status) => MembershipOf(status) switch
    {
        "voter" => status.Role.ToString().ToLowerInvariant(),
        "waiting" => status.Formation is null ? "waiting to be added" : "new",
        var other => other,
    };

    private static string SnapshotOf(RaftStatus status) => status.SnapshotIndex.Value > 0 ? $"{status.SnapshotIndex}" : "-";

    private static string DiskOf(RaftStatus status)
    {
        const double bytesPerGibibyte = 1024 * 1024 * 1024;
        return status.IsDiskFull ? "[red]full[/]" : status.FreeDiskBytes is { } free ? $"{free / bytesPerGibibyte:0.0} GiB" : "-";
    }

    private static string RoleOf(RaftStatus status) =>
        status.Role == Core.RaftRole.Leader ? "[green]leader[/]" : Escape(RoleText(status));

    private static string Escape(string text) => Markup.Escape(text);
}
