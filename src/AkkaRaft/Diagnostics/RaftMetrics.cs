using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using AkkaRaft.Core;

namespace AkkaRaft.Diagnostics;

/// <summary>The instruments, shared by all servers in a process. Names follow OpenTelemetry's conventions.</summary>
internal static class RaftMetrics
{
    private static readonly Meter Meter = new(RaftDiagnostics.MeterName, RaftDiagnostics.Version);
    private static readonly double[] Durations = [0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10];
    private static readonly double[] LongDurations = [0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 1800];
    private static readonly long[] Counts = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024];
    private static readonly long[] Sizes = [256, 1024, 4096, 16384, 65536, 262144, 1048576, 4194304];
    private static readonly long[] FileSizes = [65536, 1048576, 16777216, 268435456, 1073741824, 17179869184];

    /// <summary>What each running server last published.</summary>
    public static readonly ConcurrentDictionary<ServerDiagnostics, ServerGauges> Servers = new();

    public static readonly Counter<long> Starts = Meter.CreateCounter<long>(
        "raft.server.starts", "{start}", "Server starts, including restarts by the supervisor.");

    public static readonly Counter<long> ElectionsStarted = Meter.CreateCounter<long>(
        "raft.elections.started", "{election}", "Elections in which the server asked for votes.");

    public static readonly Counter<long> ElectionsWon = Meter.CreateCounter<long>(
        "raft.elections.won", "{election}", "Elections that the server won.");

    public static readonly Counter<long> LeaderChanges = Meter.CreateCounter<long>(
        "raft.leader.changes", "{change}", "Leader changes seen by the server, including re-elections.");

    public static readonly Histogram<double> CommitDuration = Histogram(
        "raft.proposal.commit.duration", "s", "Time from a proposal's admission at the leader to its commit.", Durations);

    public static readonly Histogram<double> ApplyDuration = Histogram(
        "raft.apply.duration", "s", "Time from the commit of a batch until the state machine has applied it.", Durations);

    public static readonly Counter<long> ProposalsRejected = Meter.CreateCounter<long>(
        "raft.proposals.rejected", "{proposal}", "Proposals rejected before they entered the log.");

    public static readonly Histogram<double> QueueDelay = Histogram(
        "raft.queue.delay", "s", "Time that a command or query has waited at the server for its admission.", Durations);

    public static readonly Counter<long> QueueRejections = Meter.CreateCounter<long>(
        "raft.queue.rejections", "{request}", "Commands and queries that the server or its clients have rejected for overload.");

    public static readonly Counter<long> ProposalsIndeterminate = Meter.CreateCounter<long>(
        "raft.proposals.indeterminate", "{proposal}", "Proposals whose outcome is unknown to the server.");

    public static readonly Counter<long> CommandsFailed = Meter.CreateCounter<long>(
        "raft.commands.failed", "{command}", "Commands that threw an exception on this server and were skipped.");

    public static readonly Counter<long> HandlerFailures = Meter.CreateCounter<long>(
        "raft.event_handler.failures", "{attempt}", "Attempts of an event handler that threw an exception.");

    public static readonly Counter<long> Refusals = Meter.CreateCounter<long>(
        "raft.access.refusals", "{refusal}", "Requests and connections that a listener has refused.");

    public static readonly Counter<long> AdministrativeActs = Meter.CreateCounter<long>(
        "raft.access.administration", "{request}", "Administrative requests that a listener has admitted.");

    public static readonly Counter<long> Reads = Meter.CreateCounter<long>("raft.reads", "{read}", "Queries that the server has served.");

    public static readonly Histogram<double> WriteDuration = Histogram(
        "raft.journal.write.duration", "s", "Time until a journal write is durable.", Durations);

    public static readonly Histogram<long> WriteEntries = Histogram(
        "raft.journal.write.entries", "{entry}", "Entries per journal write.", Counts);

    public static readonly Histogram<long> WriteSize = Histogram(
        "raft.journal.write.size", "By", "Entry bytes per journal write.", Sizes);

    public static readonly Counter<long> WriteStalls = Meter.CreateCounter<long>(
        "raft.journal.write.stalls", "{stall}", "Journal stalls long enough for a leader to step down.");

    public static readonly Histogram<long> AppendEntries = Histogram(
        "raft.append_entries.entries", "{entry}", "Entries per AppendEntries sent, excluding heartbeats.", Counts);

    public static readonly Histogram<long> AppendSize = Histogram(
        "raft.append_entries.size", "By", "Entry bytes per AppendEntries sent.", Sizes);

    public static readonly Histogram<double> SnapshotDuration = Histogram(
        "raft.snapshot.duration", "s", "Time to write or receive a snapshot.", LongDurations);

    public static readonly Histogram<long> SnapshotSize = Histogram(
        "raft.snapshot.size", "By", "The size of a snapshot that was written or received.", FileSizes);

    public static readonly Counter<long> SnapshotSent = Meter.CreateCounter<long>(
        "raft.snapshot.sent", "By", "Bytes of snapshots that were sent to followers.");

    /// <summary>The term gauge. Listeners subscribe to a whole meter, so callers check this gauge to see if metrics are on.</summary>
    public static readonly ObservableGauge<long> Term =
        Gauge("raft.server.term", "{term}", "The server's term.", each => each.Status.Term.Value);

    static RaftMetrics()
    {
        Gauge("raft.leader.known", "{leader}", "1 if the server has a leader, else 0.", each => each.Status.Leader is null ? 0 : 1);
        Gauge("raft.log.last_index", "{entry}", "The index of the last entry in the log.", each => each.Status.LastLogIndex.Value);
        Gauge("raft.log.commit_index", "{entry}", "The index of the last committed entry.", each => each.Status.CommitIndex.Value);
        Gauge("raft.log.applied_index", "{entry}", "The index of the last entry that was applied.", each => each.Status.LastApplied.Value);
        Gauge("raft.log.entries", "{entry}", "Log entries in memory.", each => each.Status.LastLogIndex - each.Status.CompactedIndex);
        Gauge("raft.apply.backlog", "{entry}", "Committed entries that are not yet applied.", each => each.Status.UnappliedEntries);
        Gauge("raft.journal.writes.pending", "{write}", "Writes that the journal has not confirmed.", each => each.PendingWrites);
        Gauge("raft.sessions", "{session}", "Open client sessions.", each => each.StateMachine.Sessions);
        Gauge("raft.timers.pending", "{timer}", "The state machine's timers that have yet to fire.", each => each.Status.PendingTimers);
        Gauge("raft.events.position", "{event}", "The position of the last event.", each => each.Status.LastEventPosition);
        Meter.CreateObservableGauge<long>(
            "raft.event_handler.backlog", MeasureHandlers, "{event}", "Events that an event handler has yet to handle.");
        Gauge("raft.state.version", "{version}", "The active version of the state machine.", each => each.StateMachine.StateMachineVersion);
        Gauge("raft.state.failed_index", "{entry}", "The entry that cannot be applied, or 0.", each => each.StateMachine.FailedAt.Value);
        Gauge(
            "raft.state.diverged_index",
            "{entry}",
            "The first index at which a member's state differs from the log's digest, or 0.",
            each => each.StateMachine.DivergedAt?.Value ?? 0);
        Meter.CreateObservableGauge<int>("raft.server.role", MeasureRoles, "{server}", "1 for the server's role, 0 for the others.");
        Meter.CreateObservableGauge<int>(
            "raft.server.problem", MeasureProblems, "{problem}", "1 for each kind of active problem, else 0.");
        Meter.CreateObservableGauge<double>(
            "raft.certificate.remaining", MeasureCertificates, "s", "Time until the first of the server's TLS certificates expires.");
        Meter.CreateObservableGauge<long>(
            "raft.peer.backlog", MeasureBacklogs, "{entry}", "At a leader: entries that a member is not known to have on disk.");
    }

    private static Histogram<T> Histogram<T>(string name, string unit, string description, T[] buckets)
        where T : struct =>
        Meter.CreateHistogram(name, unit, description, null, new InstrumentAdvice<T> { HistogramBucketBoundaries = buckets });

    private static ObservableGauge<long> Gauge(string name, string unit, string description, Func<ServerGauges, long> value) =>
        Meter.CreateObservableGauge<long>(
            name, () => Servers.Select(server => new Measurement<long>(value(server.Value), server.Key.Attributes)), unit, description);

    private static IEnumerable<Measurement<int>> MeasureRoles() =>
        from server in Servers
        from role in Enum.GetValues<RaftRole>()
        select new Measurement<int>(server.Value.Status.Role == role ? 1 : 0, server.Key.AttributesWith("raft.role", role));

    private static IEnumerable<Measurement<int>> MeasureProblems() =>
        from server in Servers
        from kind in Enum.GetValues<ProblemKind>()
        let lasts = server.Value.Status.Problems.Any(problem => problem.Kind == kind)
        select new Measurement<int>(lasts ? 1 : 0, server.Key.AttributesWith("raft.problem.kind", kind));

    private static IEnumerable<Measurement<double>> MeasureCertificates() =>
        from server in Servers
        let remaining = server.Key.CertificateExpiry - DateTimeOffset.UtcNow
        where remaining is not null
        select new Measurement<double>(remaining.Value.TotalSeconds, server.Key.Attributes);

    private static IEnumerable<Measurement<long>> MeasureHandlers() =>
        from server in Servers
        from handler in server.Value.Status.EventHandlers
        select new Measurement<long>(handler.Backlog, server.Key.AttributesWith("raft.event_handler.name", handler.Name));

    private static IEnumerable<Measurement<long>> MeasureBacklogs() =>
        from server in Servers
        from member in server.Value.Status.Progress
        let backlog = Math.Max(0, server.Value.Status.LastLogIndex - member.MatchIndex)
        select new Measurement<long>(backlog, server.Key.AttributesWith("raft.peer.id", member.Id.Value));
}

/// <summary>An immutable copy of a server's state, for other threads to read.</summary>
internal sealed record ServerGauges(RaftStatus Status, int PendingWrites, StateMachineGauges StateMachine);

internal readonly record struct StateMachineGauges(int Sessions, int StateMachineVersion, LogIndex FailedAt, LogIndex? DivergedAt);
