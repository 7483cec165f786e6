using System.Diagnostics;
using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.Transport;
using Spectre.Console;

namespace AkkaRaft.Node.Connection;

/// <summary>What is known about one node. <c>Status</c> is null if it did not answer.</summary>
internal sealed record NodeReport(
    string Contact, string Name, RaftStatus? Status, int? ProcessId = null, string? Ended = null, string? LastOutput = null,
    Uri? Etcd = null, string? WhyUnreachable = null);

/// <summary>Asks nodes for their status, and presents the answers as a table or as JSON, with advice.</summary>
internal static class StatusReport
{
    /// <summary>The width of a table in a file or a pipe. Spectre.Console would assume 80 columns, and wrap most cells.</summary>
    private const int RedirectedWidth = 160;

    // A busy server always has some unapplied entries. Only this many deserve a note.
    private const int NotableBacklog = 4096;
    private const double Mebibyte = 1024 * 1024;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public static Task<NodeReport[]> AskAllAsync(RaftClient client, IEnumerable<string> contacts, CancellationToken cancellation) =>
        Task.WhenAll(contacts.Select(async contact =>
            new NodeReport(contact, ContactPoint.ShortName(contact), await AskAsync(client, contact, withDigest: false, cancellation))));

    /// <summary>
    /// Asks a node for its status again and again for <paramref name="timeout"/>, which includes the time to open the connection.
    /// </summary>
    public static async Task<RaftStatus?> ReachAsync(RaftClient client, string contact, TimeSpan timeout, bool withDigest = false)
    {
        var waited = Stopwatch.StartNew();
        RaftStatus? status;
        do
        {
            status = await AskAsync(client, contact, withDigest);
        }
        while (status is null && waited.Elapsed + Timeout <= timeout);

        return status;
    }

    public static async Task<RaftStatus?> AskAsync(
        RaftClient client, string contact, bool withDigest = false, CancellationToken cancellation = default)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Timeout);
        try
        {
            return await client.StatusAsync(contact, withDigest, deadline.Token);
        }
        catch (Exception failure) when (failure is ContactUnreachableException or OperationCanceledException)
        {
            return null;
        }
    }

    public static string? WhyUnreachable(RaftClient client, string contact) =>
        DialResults.Of(client.System).Explain([ActorPath.Parse(NodeAddress.Normal(contact)).Address], isClient: true).SingleOrDefault();

    /// <summary>Drops the statuses of other clusters than the client's. Throws if only those have answered.</summary>
    public static NodeReport[] OfCluster(this NodeReport[] all, RaftClient client)
    {
        var id = client.RequiredClusterId;
        if (Array.Find(all, IsForeign) is { } other && !all.Any(report => report.Status?.ClusterId == id))
        {
            throw new NodeException($"{other.Name} belongs to the cluster '{other.Status!.ClusterId}', not to '{id}'.", ExitCodes.Failure);
        }

        return [.. all.Select(each => IsForeign(each) ? each with { Status = null, WhyUnreachable = "it is in another cluster" } : each)];

        bool IsForeign(NodeReport report) => id.Length > 0 && report.Status is { } status && status.ClusterId != id;
    }

    public static List<RaftStatus> RunningServers(this IEnumerable<NodeReport> all) =>
        [.. all.Select(report => report.Status).OfType<RaftStatus>().Where(status => status.DownReason is null)];

    public static NodeReport? LatestLeader(this IEnumerable<NodeReport> all) =>
        all.Where(report => report.Status is { DownReason: null, Role: RaftRole.Leader }).MaxBy(report => report.Status!.Term);

    public static IEnumerable<string> MemberContacts(this IEnumerable<NodeReport> all) =>
        all.Select(report => report.Status).OfType<RaftStatus>().SelectMany(status => status.Members)
            .Where(member => member.Address.Length > 0).Select(member => ContactPoint.Parse(member.Address));

    public static NodeException Failure(this IEnumerable<NodeReport> all, string message, int exitCode = ExitCodes.Failure) =>
        new(message, exitCode) { Unresponsive = [.. all.Where(report => report.Status is null).Select(report => report.Contact)] };

    public static Table ToTable(IReadOnlyList<NodeReport> all)
    {
        var leader = all.LatestLeader()?.Status;
        List<Column> columns =
        [
            new("node", report => TextOutput.Cell(report.Status?.Server.Value ?? report.Name)),
            new("address", report => TextOutput.Cell(ContactPoint.ShortName(report.Contact))),
            new("etcd", report => report.Etcd?.Port.ToString()),
            new("role", RoleOf),
            new("term", Figure(status => status.Term)),
            new("last index", Figure(status => status.LastLogIndex)),
            new("lag", report => report.Status is { DownReason: null } ? LagOf(report, leader)?.ToString() : null),
            new("commit", Figure(status => status.CommitIndex)),
            new("applied", Figure(status => status.LastApplied)),
            new("snapshot", Figure(status => status.SnapshotIndex.Value > 0 ? $"{status.SnapshotIndex}" : null)),
            new("free disk", Figure(status => status.IsDiskFull ? "[red]full[/]" : Gibibytes(status.FreeDiskBytes))),
            new("leader", Figure(status => TextOutput.Cell(status.Leader?.Value ?? "-"))),
            new("build", Figure(status => TextOutput.Cell(status.BuildId))),
            new("pid", report => report.ProcessId?.ToString()),
            new("note", report => TextOutput.Cell(NotesOn(report, all))),
        ];
        columns.RemoveAll(column => column.Heading is "etcd" or "pid" or "note" && all.Select(column.Cell).All(string.IsNullOrEmpty));
        var table = new Table().Border(TableBorder.Rounded).AddColumns(columns.Select(column => column.Heading).ToArray());
        foreach (var row in all)
        {
            table.AddRow(columns.Select(column => column.Cell(row) ?? "-").ToArray());
        }

        return table;

        static Func<NodeReport, string?> Figure(Func<RaftStatus, object?> read) =>
            report => report.Status is { DownReason: null } status ? read(status)?.ToString() : null;

        static string? Gibibytes(long? bytes) => bytes is null ? null : $"{bytes / Mebibyte / 1024:0.0} GiB";
    }

    public static void Write(IReadOnlyList<NodeReport> reports)
    {
        TextOutput.Print(ClusterSummary.Of(reports).ToText());
        Write(ToTable(reports));
        TextOutput.Print(EventReport.LinesOf(reports).Concat(AdviceOn(reports)));
    }

    /// <summary>Whether a node says that its server is down, or has a problem that is printed as an error.</summary>
    public static bool HasError(IReadOnlyList<NodeReport> all) => all.Select(report => report.Status).OfType<RaftStatus>()
        .Any(status => status.DownReason is not null || status.Problems.Any(IsError));

    public static void Write(Table table)
    {
        var console = AnsiConsole.Console;
        if (Console.IsOutputRedirected)
        {
            console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, ColorSystem = ColorSystemSupport.NoColors });
            console.Profile.Width = RedirectedWidth;
        }

        console.Write(table);
        console.WriteLine();
    }

    public static string ToJson(IReadOnlyList<NodeReport> all) => JsonSerializer.Serialize(new
    {
        cluster = ToJson(ClusterSummary.Of(all)),
        nodes = all.Select(report => new
        {
            contact = report.Contact,
            answered = report.Status is not null,
            downReason = report.Status?.DownReason,
            lastFailure = report.Status?.LastFailure,
            node = report.Status?.Server.Value,
            role = report.Status?.Role.ToString().ToLowerInvariant(),
            member = report.Status is { DownReason: null } status ? MembershipOf(status) : null,
            term = report.Status?.Term.Value,
            lastIndex = report.Status?.LastLogIndex.Value,
            lag = LagOf(report, all.LatestLeader()?.Status),
            commit = report.Status?.CommitIndex.Value,
            applied = report.Status?.LastApplied.Value,
            snapshot = report.Status?.SnapshotIndex.Value,
            unapplied = report.Status?.UnappliedEntries,
            unappliedBytes = report.Status?.UnappliedBytes,
            leader = report.Status?.Leader?.Value,
            diskFull = report.Status?.IsDiskFull,
            freeDiskBytes = report.Status?.FreeDiskBytes,
            note = NotesOn(report, all) is { Length: > 0 } note ? note : null,
            problems = report.Status?.Problems.Select(problem => JsonNamingPolicy.SnakeCaseLower.ConvertName(problem.Kind.ToString())),
            buildId = report.Status is { BuildId.Length: > 0 } running ? running.BuildId : null,
            stateMachineVersion = report.Status?.StateMachineVersion,
            latestVersion = report.Status?.LatestVersion,
            format = report.Status?.Format,
            latestFormat = report.Status?.LatestFormat,
            pendingTimers = report.Status?.PendingTimers,
            lastEvent = report.Status?.LastEventPosition,
            handlers = report.Status?.EventHandlers.Select(EventReport.ToJson),
            failedAt = report.Status?.StateMachineFailure?.Index.Value,
            divergedAt = report.Status?.Divergence?.FirstDifferent.Value,
            digest = report.Status?.Digest,
            digestIndex = report.Status is { Digest: not null } compared ? compared.DigestIndex.Value : (long?)null,
        }),
        advice = AdviceOn(all),
    });

    public static string InstallText(MemberStatus progress) => $"is receiving a snapshot at index {progress.Installing!.LastIncludedIndex}:"
        + $" {progress.InstalledBytes / Mebibyte:0.0} of {progress.Installing.SizeBytes / Mebibyte:0.0} MiB";

    /// <summary>Says so if a node's build cannot follow the leader. The progress that either side reports would then mislead.</summary>
    public static string? OutdatedText(RaftStatus? own, RaftStatus? leader) =>
        own is { DownReason: null } && leader?.Format is { } format
        && (own.LatestFormat ?? ClusterFormat.Base) < ClusterFormat.NeededFor(format)
            ? "cannot take part until its version of AkkaRaft is upgraded"
            : null;

    /// <summary>The committed entries that a node has not applied. Without its own answer, only the entries that it lacks count.</summary>
    public static long? LagOf(NodeReport report, RaftStatus? leader) => (leader, report.Status) switch
    {
        (null, _) => null,
        (_, { DownReason: null } own) when own.History == leader.History => Math.Max(0, leader.CommitIndex - own.LastApplied),
        _ when ProgressOf(report, leader) is { MatchIndex.Value: > 0 } progress => Math.Max(0, leader.LastLogIndex - progress.MatchIndex),
        _ => null,
    };

    public static string RoleOf(NodeReport report) => report.Status switch
    {
        null => report.Ended is { } ended ? $"[red]{TextOutput.Cell(ended)}[/]" : "[grey]no answer[/]",
        { DownReason: { } reason } => $"[red]down: {TextOutput.Cell(reason)}[/]",
        { Role: RaftRole.Leader } => "[green]leader[/]",
        { Membership: MembershipStatus.Voter, Role: var role } => role.ToString().ToLowerInvariant(),
        { Membership: MembershipStatus.None, Formation: var formation } => formation is null ? "waiting to be added" : "new",
        { } status => MembershipOf(status),
    };

    private static object ToJson(ClusterState summary) => new
    {
        id = summary.ClusterId,
        leader = summary.Leader?.Value,
        term = summary.Term.Value,
        voters = summary.Voters,
        answering = summary.Answering,
        quorum = summary.HasQuorum,
    };

    private static MemberStatus? ProgressOf(NodeReport report, RaftStatus? leader) =>
        leader?.Progress.FirstOrDefault(member => member.Id.Value == (report.Status?.Server.Value ?? report.Name));

    private static string MembershipOf(RaftStatus status) =>
        status.Membership == MembershipStatus.None ? "waiting" : status.Membership.ToString().ToLowerInvariant();

    private static IEnumerable<string> AdviceOn(IReadOnlyList<NodeReport> all)
    {
        var leader = all.LatestLeader();
        var lost = leader?.Status?.LostMembers ?? [];
        string?[] advice =
        [
            .. lost.Select(member => $"{member} has not responded for a minute. If it is gone permanently, run"
                + $" {OperatorCommands.At(leader!.Contact).Quote("member remove", $"{member}")}"),
            leader is null ? AdviceOnLostMajority(all) : null,
            AdviceOnForming(all),
            .. all.RunningServers().Select(status => AdviceOnNonMember(status, leader?.Status)),
            .. all.RunningServers().SelectMany(status => status.Problems).Select(AdviceOn),
            all.Any(report => report.Status is { OtherHistories.Count: > 0 }) ? FormationText.OtherHistoryAdvice : null,
        ];
        return advice.OfType<string>().DistinctBy(OperatorCommands.WithoutContacts);
    }

    private static string? AdviceOn(ServerProblem problem) => problem switch
    {
        // These have their own advice, with the commands to run.
        { Kind: ProblemKind.MemberLost or ProblemKind.OtherHistory } => null,
        _ => $"{(IsError(problem) ? "Error" : "Warning")}: {problem.Description}",
    };

    private static bool IsError(ServerProblem problem) =>
        problem is { MakesUnhealthy: true } or { Kind: ProblemKind.StatesDisagree or ProblemKind.Alarm };

    /// <summary>Repeats one node's note, because a command cannot be copied from a cell that wraps.</summary>
    private static string? AdviceOnForming(IReadOnlyList<NodeReport> all) =>
        all.RunningServers().Find(status => status.Formation is { NeedsOperator: true }) is { Formation: { } formation } waiting
            ? $"{waiting.Server} {FormationText.Of(waiting.Server, formation, waiting.Members)}"
            : null;

    /// <summary>An empty server learns the members from a snapshot, so it may not know that it has been removed.</summary>
    private static string? AdviceOnNonMember(RaftStatus status, RaftStatus? leader) =>
        status.Formation is { Found.Count: > 0, Restored.Count: 0 } && leader?.Members.All(member => member.Id != status.Server) == true
            ? $"{status.Server} is not a member. {FormationText.HowToAdd(status.Server, status.Members, leader.Server)}"
            : null;

    private static string? AdviceOnLostMajority(IReadOnlyList<NodeReport> all)
    {
        var survivors = all.RunningServers().FindAll(status => status.History != 0);
        if (survivors.MaxBy(status => status.LastLogIndex) is not { } latest)
        {
            return null;
        }

        var voters = latest.Members.Select(member => member.Id).Except(latest.Learners).ToList();
        var withoutData = voters.Intersect(latest.MembersWithoutData).ToList();
        var remaining = survivors.Select(status => $"{status.Server} up to entry {status.LastLogIndex}");
        return 2 * withoutData.Count < voters.Count
            ? null
            : $"{string.Join(", ", withoutData)} lost their data. The cluster has stopped because the other voters are not a majority."
                + $" Remaining data: {string.Join(", ", remaining)}. If the lost disks cannot be restored,"
                + $" {HowToRecover(ActorPath.Parse(all[0].Contact))}";
    }

    /// <summary>Returns the advice on how to recover, for the program or for a host.</summary>
    /// <remarks>The command <c>recover</c> needs the file of one of the program's own nodes.</remarks>
    private static string HowToRecover(ActorPath contact) => contact.Address.System == ContactPoint.SystemName
        ? "stop all nodes, and move the directory of the survivor with the latest entry to DATA_DIR. Then recover with its file:"
            + $" {OperatorCommands.Unaddressed.Quote("recover DATA_DIR --config NODE.conf")}"
        : "recover from the survivor with the latest entry: with RaftServerOptions.RecoverFrom, or RaftRegion.RecoverAsync in a region";

    private static string NotesOn(NodeReport report, IReadOnlyList<NodeReport> all)
    {
        var status = report.Status;
        var leader = all.LatestLeader()?.Status;
        if (OutdatedText(status, leader) is { } outdated)
        {
            return outdated;
        }

        var refused = string.Join(", ", status?.OtherHistories.Select(found => $"{found.Member} ({found.History:x})") ?? []);
        var newerVersion = status?.LatestVersion > status?.StateMachineVersion ? $" (supports up to {status?.LatestVersion})" : "";
        string?[] notes =
        [
            status is { Formation: { } formation } ? FormationText.Of(status.Server, formation, status.Members) : null,
            status is { OtherHistories.Count: > 0 } ? $"its cluster history ({status.History:x}) differs from that of {refused}" : null,
            status is { DownReason: null } && status.Problems.Any(problem => problem.MakesUnhealthy) ? "unhealthy" : null,
            status is { LastFailure: { } failure } ? $"has failed: {failure}" : null,
            status is { LatestVersion: > 1 } ? $"uses state machine version {status.StateMachineVersion}{newerVersion}" : null,
            report.LastOutput,
            report.WhyUnreachable,
            .. status?.ConnectionFailures ?? [],
            status is { UnappliedEntries: >= NotableBacklog }
                ? $"{status.UnappliedEntries} entries ({status.UnappliedBytes / Mebibyte:0.0} MiB) waiting to be applied"
                : null,
            status is { IsSnapshotUnreadable: true } ? "its snapshot is damaged and is being replaced" : null,
            ProgressOf(report, leader) is { Installing: not null } progress ? InstallText(progress) : null,
        ];
        return string.Join("; ", notes.OfType<string>());
    }

    private sealed record Column(string Heading, Func<NodeReport, string?> Cell);
}
