using System.Text.Json;
using AkkaRaft.Diagnostics;
using AkkaRaft.Node.Hosting;
using Spectre.Console;

namespace AkkaRaft.Node.Commands;

/// <summary>One node's status, or why there is none.</summary>
/// <param name="Contact">The path of the node's server.</param>
/// <param name="Name">The name to print when the node does not answer.</param>
/// <param name="Status">The server's status, or null when it did not answer.</param>
/// <param name="ProcessId">The id of its process, or null when that is not known.</param>
/// <param name="Ended">How its process ended, or null when it runs or is not known.</param>
/// <param name="LastWords">The error that its process ended with, or null.</param>
internal sealed record NodeReport(
    string Contact, string Name, RaftStatus? Status, int? ProcessId = null, string? Ended = null, string? LastWords = null);

/// <summary>Shows the state of a cluster's nodes.</summary>
internal static class StatusReport
{
    /// <summary>A backlog of so many entries means that the state machine is slow.</summary>
    private const int NotableBacklog = 4096;

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Asks a node for its status, with the state machine's digest. Where the state machine is too far behind to give the digest in time,
    /// the status comes without it.
    /// </summary>
    /// <returns>Its answer, or null when none came in time.</returns>
    public static async Task<RaftStatus?> AskAsync(RaftClient client, string contact, CancellationToken cancellation)
    {
        var plain = AskAsync(client, contact, withDigest: false, cancellation);
        return await AskAsync(client, contact, withDigest: true, cancellation) ?? await plain;
    }

    /// <summary>Asks a node for its status.</summary>
    /// <returns>Its answer, or null when none came in time.</returns>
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

    /// <summary>Prints the summary, the table and the advice; in plain text where the output is no terminal.</summary>
    public static void Write(IReadOnlyList<NodeReport> reports)
    {
        Console.WriteLine(ClusterSummary.Of(reports).InWords());
        Write(ToTable(reports));
        foreach (var advice in AdviceOn(reports))
        {
            Console.WriteLine(advice);
        }
    }

    /// <summary>Prints a table; in plain text where the output is no terminal.</summary>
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

    /// <summary>One line for each node, for output that is no terminal.</summary>
    public static string ToLine(NodeReport report) => report.Status is { Down: { } why } down
        ? $"{down.Server}: down, {why}"
        : report.Status is { } status
        ? $"{status.Server}: {RoleInWords(status)}, term {status.Term}, leader {status.Leader?.Value ?? "unknown"}"
            + (report.ProcessId is { } pid ? $", pid {pid}" : "") + (status.IsDiskFull ? ", disk full" : "")
            + (status.Formation is { } formation ? $", {FormationWords.Of(status.Server, formation)}" : "")
        : $"{report.Name}: {report.Ended ?? "no answer"}{(report.LastWords is { } words ? $", {words}" : "")}";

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

    /// <summary>How many of the leader's entries a node has not confirmed to have on its disk; null for the leader and where that is not known.</summary>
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

    /// <summary>What an operator should do about members that are gone, or have lost their data.</summary>
    private static IEnumerable<string> AdviceOn(IReadOnlyList<NodeReport> all) =>
        AdviceOnLostMembers(all).Concat(LostMajority.Of(all) is { } lost ? [lost.InWords()] : []).Concat(
            all.SelectMany(report => new object?[] { report.Status?.StateMachineFailure, report.Status?.Divergence }).OfType<object>()
                .Select(fault => $"Error: {fault}").Distinct())
            .Concat(all.Any(report => report.Status is { OtherHistories.Count: > 0 }) ? [FormationWords.OtherHistoryAdvice] : []);

    private static IEnumerable<string> AdviceOnLostMembers(IReadOnlyList<NodeReport> all) =>
        all.Where(report => report.Status is { Down: null, Role: Core.RaftRole.Leader }).MaxBy(report => report.Status!.Term) is { } leader
            ? leader.Status!.LostMembers.Select(member =>
                $"{member} has not been heard for a minute. If it is gone for good: akkaraft member remove {member}"
                    + $" --contact {ContactPoint.ShortName(leader.Contact)}")
            : [];

    /// <summary>A server's membership: voter, learner, waiting to be added, or removed.</summary>
    public static string MembershipOf(RaftStatus status) => status.Membership switch
    {
        Core.Membership.None => "waiting",
        var membership => membership.ToString().ToLowerInvariant(),
    };

    /// <summary>The progress of a snapshot install.</summary>
    public static string InstallInWords(RaftMemberProgress progress)
    {
        const double bytesPerMebibyte = 1024 * 1024;
        return $"gets the snapshot of {progress.InstallingIndex}: {progress.InstalledBytes / bytesPerMebibyte:0.0} of "
            + $"{progress.SnapshotBytes / bytesPerMebibyte:0.0} MiB";
    }

    private static string NotesOn(NodeReport report, IReadOnlyList<NodeReport> all)
    {
        var progress = ProgressOf(report, LeaderIn(all));
        var notes = new List<string>();
        if (report.Status is { Formation: { } formation } waiting)
        {
            notes.Add(FormationWords.Of(waiting.Server, formation));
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

        if (report.Status is { Rules: > 1 and var rules })
        {
            notes.Add($"rules {rules}");
        }

        if (report.LastWords is { } words)
        {
            notes.Add(words);
        }

        if (report.Status is { UnappliedEntries: >= NotableBacklog } behind)
        {
            notes.Add($"{behind.UnappliedEntries} entries ({behind.UnappliedBytes / 1024.0 / 1024.0:0.0} MiB) wait to be applied");
        }

        if (report.Status is { IsSnapshotUnreadable: true })
        {
            notes.Add("its snapshot is damaged, and another is taken");
        }

        if (progress is { InstallingIndex.Value: > 0 })
        {
            notes.Add(InstallInWords(progress));
        }

        return string.Join("; ", notes);
    }

    private static string RoleInWords(RaftStatus status) => MembershipOf(status) switch
    {
        "voter" => status.Role.ToString().ToLowerInvariant(),
        "waiting" => status.Formation is null ? "waits to be added" : "new",
        var other => other,
    };

    private static string SnapshotOf(RaftStatus status) => status.SnapshotIndex.Value > 0 ? $"{status.SnapshotIndex}" : "-";

    private static string DiskOf(RaftStatus status)
    {
        const double bytesPerGibibyte = 1024 * 1024 * 1024;
        return status.IsDiskFull ? "[red]full[/]" : status.FreeDiskBytes is { } free ? $"{free / bytesPerGibibyte:0.0} GiB" : "-";
    }

    private static string RoleOf(RaftStatus status) =>
        status.Role == Core.RaftRole.Leader ? "[green]leader[/]" : Escape(RoleInWords(status));

    private static string Escape(string text) => Markup.Escape(text);
}
