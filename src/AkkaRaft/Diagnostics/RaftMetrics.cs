using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace AkkaRaft.Diagnostics;

/// <summary>The instruments, shared by all servers in a process. Names follow OpenTelemetry's conventions.</summary>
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
        "raft.server.starts", "{start}", "Server starts, including restarts by the supervisor.");

    public static readonly Counter<long> ElectionsStarted = Meter.CreateCounter<long>(
        "raft.elections.started", "{election}", "Elections in which the server asked for votes.");

    public static readonly Counter<long> ElectionsWon = Meter.CreateCounter<long>(
        "raft.elections.won", "{election}", "Elections that the server won.");

    public static readonly Counter<long> LeaderChanges = Meter.CreateCounter<long>(
        "raft.leader.changes", "{change}", "Leader changes seen by the server, including re-elections.");

    public static readonly Histogram<double> CommitDuration = Meter.CreateHistogram(
        "raft.proposal.commit.duration", "s", "Time from a proposal's arrival at the leader to its commit.", null, Durations);

    public static readonly Histogram<double> ApplyDuration = Meter.CreateHistogram(
        "raft.apply.duration", "s", "Time from the commit of a batch until the state machine has applied it.", null, Durations);

    public static readonly Counter<long> ProposalsRejected = Meter.CreateCounter<long>(
        "raft.proposals.rejected", "{proposal}", "Proposals rejected before they entered the log.");

    public static readonly Counter<long> ProposalsIndeterminate = Meter.CreateCounter<long>(
        "raft.proposals.indeterminate", "{proposal}", "Proposals whose outcome is unknown to the server.");

    public static readonly Counter<long> Reads = Meter.CreateCounter<long>("raft.reads", "{read}", "Queries that the server has served.");

    public static readonly Histogram<double> WriteDuration = Meter.CreateHistogram(
        "raft.journal.write.duration", "s", "Time until a journal write is durable.", null, Durations);

    public static readonly Histogram<long> WriteEntries = Meter.CreateHistogram(
        "raft.journal.write.entries", "{entry}", "Entries per journal write.", null, Counts);

    public static readonly Histogram<long> WriteSize = Meter.CreateHistogram(
        "raft.journal.write.size", "By", "Entry bytes per journal write.", null, Sizes);

    public static readonly Counter<long> WriteStalls = Meter.CreateCounter<long>(
        "raft.journal.write.stalls", "{stall}", "Journal stalls longer than akka-raft.max-write-stall.");

    public static readonly Histogram<long> AppendEntries = Meter.CreateHistogram(
        "raft.append_entries.entries", "{entry}", "Entries per AppendEntries sent, excluding heartbeats.", null, Counts);

    public static readonly Histogram<long> AppendSize = Meter.CreateHistogram(
        "raft.append_entries.size", "By", "Entry bytes per AppendEntries sent.", null, Sizes);

    public static readonly Histogram<double> SnapshotDuration = Meter.CreateHistogram(
        "raft.snapshot.duration", "s", "Time to write or receive a snapshot.", null, LongDurations);

    public static readonly Histogram<long> SnapshotSize = Meter.CreateHistogram(
        "raft.snapshot.size", "By", "The size of a snapshot that was written or received.", null, FileSizes);

    public static readonly Counter<long> SnapshotSent = Meter.CreateCounter<long>(
        "raft.snapshot.sent", "By", "Bytes of snapshots that were sent to followers.");

    /// <summary>Listeners subscribe to a whole meter, so this gauge shows whether any gauge is enabled.</summary>
    private static readonly ObservableGauge<long> Term = Gauge("raft.server.term", "{term}", "The server's term.", gauges => gauges.Term);

    static RaftMetrics()
    {
        Gauge("raft.leader.known", "{leader}", "1 if the server has a leader, else 0.", gauges => gauges.KnowsLeader ? 1 : 0);
        Gauge("raft.log.last_index", "{entry}", "The index of the last entry in the log.", gauges => gauges.LastIndex);
        Gauge("raft.log.commit_index", "{entry}", "The index of the last entry known to be committed.", gauges => gauges.CommitIndex);
        Gauge("raft.log.applied_index", "{entry}", "The index of the last entry that was applied.", gauges => gauges.AppliedIndex);
        Gauge("raft.log.entries", "{entry}", "Entries of the log in memory.", gauges => gauges.LogEntries);
        Gauge("raft.apply.backlog", "{entry}", "Committed entries that the state machine has not applied.", gauges => gauges.Unapplied);
        Gauge("raft.journal.writes.pending", "{write}", "Writes that the journal has not confirmed.", gauges => gauges.PendingWrites);
        Gauge("raft.sessions", "{session}", "Open client sessions.", gauges => gauges.StateMachine.Sessions);
        Gauge("raft.state.rules", "{version}", "The active version of the state machine's rules.", gauges => gauges.StateMachine.Rules);
        Gauge(
            "raft.state.failed_index", "{entry}", "The entry that cannot be applied, or 0.", gauges => gauges.StateMachine.FailedAt.Value);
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
