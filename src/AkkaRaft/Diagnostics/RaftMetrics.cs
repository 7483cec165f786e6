using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// All instruments of AkkaRaft, named by OpenTelemetry's conventions. The servers of a process share them;
/// <see cref="ServerDiagnostics"/> adds the attributes that tell servers apart. An observable instrument reads what each server has published, and nothing else of it.
/// </summary>
internal static class RaftMetrics
{
    private static readonly Meter Meter = new(RaftDiagnostics.MeterName, RaftDiagnostics.Version);

    private static readonly InstrumentAdvice<double> Durations = new()
    {
        HistogramBucketBoundaries = [0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10],
    };

    private static readonly InstrumentAdvice<double> LongDurations = new()
    {
        HistogramBucketBoundaries = [0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 1800],
    };

    private static readonly InstrumentAdvice<long> Counts = new()
    {
        HistogramBucketBoundaries = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024],
    };

    private static readonly InstrumentAdvice<long> Sizes = new()
    {
        HistogramBucketBoundaries = [256, 1024, 4096, 16384, 65536, 262144, 1048576, 4194304],
    };

    private static readonly InstrumentAdvice<long> FileSizes = new()
    {
        HistogramBucketBoundaries = [65536, 1048576, 16777216, 268435456, 1073741824, 17179869184],
    };

    private static readonly ConcurrentDictionary<ServerDiagnostics, bool> Servers = new();

    public static readonly Counter<long> Starts = Meter.CreateCounter<long>(
        "raft.server.starts", "{start}", "How often the server was started, by its supervisor too.");

    public static readonly Counter<long> ElectionsStarted = Meter.CreateCounter<long>(
        "raft.elections.started", "{election}", "Elections in which the server asked for votes.");

    public static readonly Counter<long> ElectionsWon = Meter.CreateCounter<long>(
        "raft.elections.won", "{election}", "Elections that the server won.");

    public static readonly Counter<long> LeaderChanges = Meter.CreateCounter<long>(
        "raft.leader.changes", "{change}", "How often the server has come to know a leader, be it one of a later term.");

    public static readonly Histogram<double> CommitDuration = Meter.CreateHistogram(
        "raft.proposal.commit.duration", "s", "From a proposal's arrival at the leader to its commit.", null, Durations);

    public static readonly Histogram<double> ApplyDuration = Meter.CreateHistogram(
        "raft.apply.duration", "s", "From the commit of a batch of entries until the state machine has applied it.", null, Durations);

    public static readonly Counter<long> ProposalsRejected = Meter.CreateCounter<long>(
        "raft.proposals.rejected", "{proposal}", "Proposals that entered no log.");

    public static readonly Counter<long> ProposalsIndeterminate = Meter.CreateCounter<long>(
        "raft.proposals.indeterminate", "{proposal}", "Proposals whose outcome the server could not tell.");

    public static readonly Counter<long> Reads = Meter.CreateCounter<long>("raft.reads", "{read}", "Queries that the server has served.");

    public static readonly Histogram<double> WriteDuration = Meter.CreateHistogram(
        "raft.journal.write.duration", "s", "From giving a write to the journal until it is durable.", null, Durations);

    public static readonly Histogram<long> WriteEntries = Meter.CreateHistogram(
        "raft.journal.write.entries", "{entry}", "Entries of one write to the journal.", null, Counts);

    public static readonly Histogram<long> WriteSize = Meter.CreateHistogram(
        "raft.journal.write.size", "By", "Bytes of the entries of one write to the journal.", null, Sizes);

    public static readonly Counter<long> WriteStalls = Meter.CreateCounter<long>(
        "raft.journal.write.stalls", "{stall}", "How often the journal confirmed nothing for longer than akka-raft.max-write-stall.");

    public static readonly Histogram<long> AppendEntries = Meter.CreateHistogram(
        "raft.append_entries.entries", "{entry}", "Entries of one AppendEntries that was sent; heartbeats do not count.", null, Counts);

    public static readonly Histogram<long> AppendSize = Meter.CreateHistogram(
        "raft.append_entries.size", "By", "Bytes of the entries of one AppendEntries that was sent.", null, Sizes);

    public static readonly Histogram<double> SnapshotDuration = Meter.CreateHistogram(
        "raft.snapshot.duration", "s", "The time that a snapshot took to be written, or to be received.", null, LongDurations);

    public static readonly Histogram<long> SnapshotSize = Meter.CreateHistogram(
        "raft.snapshot.size", "By", "The size of a snapshot that was written or received.", null, FileSizes);

    public static readonly Counter<long> SnapshotSent = Meter.CreateCounter<long>(
        "raft.snapshot.sent", "By", "Bytes of snapshots that were sent to followers.");

    /// <summary>One observable instrument tells whether any is listened to: listeners take a meter as a whole.</summary>
    private static readonly ObservableGauge<long> Term = Gauge("raft.server.term", "{term}", "The server's term.", gauges => gauges.Term);

    static RaftMetrics()
    {
        Gauge("raft.leader.known", "{leader}", "1 where the server knows a leader, else 0.", gauges => gauges.KnowsLeader ? 1 : 0);
        Gauge("raft.log.last_index", "{entry}", "The index of the last entry in the log.", gauges => gauges.LastIndex);
        Gauge("raft.log.commit_index", "{entry}", "The index of the last entry known to be committed.", gauges => gauges.CommitIndex);
        Gauge("raft.log.applied_index", "{entry}", "The index of the last entry that was applied.", gauges => gauges.AppliedIndex);
        Gauge("raft.log.entries", "{entry}", "Entries of the log in memory.", gauges => gauges.LogEntries);
        Gauge("raft.apply.backlog", "{entry}", "Committed entries that the state machine has not applied.", gauges => gauges.Unapplied);
        Gauge("raft.journal.writes.pending", "{write}", "Writes that the journal has not confirmed.", gauges => gauges.PendingWrites);
        Gauge("raft.sessions", "{session}", "Open sessions of clients.", gauges => gauges.StateMachine.Sessions);
        Gauge("raft.state.rules", "{version}", "The active version of the state machine's rules.", gauges => gauges.StateMachine.Rules);
        Gauge("raft.state.failed_index", "{entry}", "The entry that cannot be applied, or 0.", gauges => gauges.StateMachine.FailedAt.Value);
        Gauge(
            "raft.state.diverged_index",
            "{entry}",
            "The first index at which members' states were found to differ, or 0.",
            gauges => gauges.StateMachine.DivergedAt?.Value ?? 0);
        Meter.CreateObservableGauge(
            "raft.server.role",
            () => Servers.Keys.SelectMany(server => server.RoleMeasurements()),
            "{server}",
            "1 for the server's role, 0 for the others.");
        Meter.CreateObservableGauge(
            "raft.peer.backlog",
            () => Servers.Keys.SelectMany(server => server.BacklogMeasurements()),
            "{entry}",
            "At a leader: entries that a member is not known to have on disk.");
    }

    /// <summary>Whether anybody listens to the observable instruments.</summary>
    public static bool GaugesEnabled => Term.Enabled;

    public static void Add(ServerDiagnostics server) => Servers.TryAdd(server, true);

    public static void Remove(ServerDiagnostics server) => Servers.TryRemove(server, out _);

    private static ObservableGauge<long> Gauge(string name, string unit, string description, Func<ServerGauges, long> value) =>
        Meter.CreateObservableGauge(name, () => Measure(value), unit, description);

    private static IEnumerable<Measurement<long>> Measure(Func<ServerGauges, long> value)
    {
        foreach (var server in Servers.Keys)
        {
            if (server.Published is { } gauges)
            {
                yield return new Measurement<long>(value(gauges), server.Attributes);
            }
        }
    }
}
