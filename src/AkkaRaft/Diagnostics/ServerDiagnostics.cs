using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;

namespace AkkaRaft.Diagnostics;

/// <summary>One server's metrics and traces. Outside the server's actor, call only methods that change no fields.</summary>
internal sealed class ServerDiagnostics : IDisposable
{
    private static readonly TimeSpan PublishInterval = TimeSpan.FromMilliseconds(100);

    private readonly TimeSpan _maxWriteStall;
    private readonly KeyValuePair<string, object?>[][] _byRejection;
    private readonly KeyValuePair<string, object?>[][] _byDoubt;
    private readonly KeyValuePair<string, object?>[][] _byConsistency;
    private TimeSpan _publishedAt = TimeSpan.MinValue;
    private (ServerId Leader, Term Term)? _knownLeader;
    private (SnapshotMetadata Snapshot, TimeSpan Since)? _receiving;
    private bool _isStalled;

    public ServerDiagnostics(string clusterId, ServerId server, TimeSpan maxWriteStall)
    {
        _maxWriteStall = maxWriteStall;
        Attributes = [new("raft.cluster.id", clusterId), new("raft.server.id", server.Value)];
        _byRejection = StartSeries<RejectionReason>(RaftMetrics.ProposalsRejected, "raft.rejection.reason");
        _byDoubt = StartSeries<IndeterminateReason>(RaftMetrics.ProposalsIndeterminate, "raft.indeterminate.reason");
        _byConsistency = StartSeries<ReadConsistency>(RaftMetrics.Reads, "raft.read.consistency");
        Traces = new WriteTraces(this);
        RaftMetrics.Starts.Add(1, Attributes);

        // Counters start at 0, so that rates and alerts see the first increment.
        RaftMetrics.ElectionsStarted.Add(0, Attributes);
        RaftMetrics.ElectionsWon.Add(0, Attributes);
        RaftMetrics.LeaderChanges.Add(0, Attributes);
        RaftMetrics.WriteStalls.Add(0, Attributes);
        RaftMetrics.SnapshotSent.Add(0, Attributes);
    }

    public KeyValuePair<string, object?>[] Attributes { get; }

    public WriteTraces Traces { get; }

    /// <summary>When the first of the certificates expires; null without TLS.</summary>
    public DateTimeOffset? CertificateExpiry { get; init; }

    public (int Sessions, int Rules, LogIndex FailedAt, LogIndex? DivergedAt) StateMachine { get; set; } = (0, 1, LogIndex.Zero, null);

    public void Dispose() => RaftMetrics.Servers.TryRemove(this, out _);

    public bool MustPublish(TimeSpan now) => RaftMetrics.Term.Enabled && now - PublishInterval >= _publishedAt;

    public void Publish(TimeSpan now, RaftStatus status, int pendingWrites, TimeSpan waited)
    {
        _publishedAt = now;
        RaftMetrics.Servers[this] = new ServerGauges(status, pendingWrites, StateMachine);
        var isStalled = waited >= _maxWriteStall;
        if (isStalled && !_isStalled)
        {
            RaftMetrics.WriteStalls.Add(1, Attributes);
        }

        _isStalled = isStalled;
    }

    public void RoleChanged(RoleChanged changed)
    {
        _publishedAt = TimeSpan.MinValue;
        Traces.Clear();
        if (changed.Role == RaftRole.Candidate)
        {
            RaftMetrics.ElectionsStarted.Add(1, Attributes);
        }
        else if (changed.Role == RaftRole.Leader)
        {
            RaftMetrics.ElectionsWon.Add(1, Attributes);
        }

        if (changed.Leader is { } leader && _knownLeader != (leader, changed.Term))
        {
            _knownLeader = (leader, changed.Term);
            RaftMetrics.LeaderChanges.Add(1, Attributes);
        }
    }

    public void Committed(TimeSpan after) => RaftMetrics.CommitDuration.Record(after.TotalSeconds, Attributes);

    public void Applied(TimeSpan after) => RaftMetrics.ApplyDuration.Record(after.TotalSeconds, Attributes);

    public void Failed(RequestFailure failure)
    {
        switch (failure)
        {
            case Rejection rejected:
                RaftMetrics.ProposalsRejected.Add(1, _byRejection[(int)rejected.Reason]);
                break;
            case UnknownOutcome indeterminate:
                RaftMetrics.ProposalsIndeterminate.Add(1, _byDoubt[(int)indeterminate.Reason]);
                break;
        }
    }

    public void ReadsServed(ReadConsistency consistency, int count) => RaftMetrics.Reads.Add(count, _byConsistency[(int)consistency]);

    public void Written(Persist persist, TimeSpan took)
    {
        if (!RaftMetrics.WriteDuration.Enabled)
        {
            return;
        }

        RaftMetrics.WriteDuration.Record(took.TotalSeconds, Attributes);
        for (var i = 0; i < persist.Events.Count; i++)
        {
            if (persist.Events[i] is EntriesAppended appended)
            {
                RaftMetrics.WriteEntries.Record(appended.Entries.Count, Attributes);
                RaftMetrics.WriteSize.Record(SizeOf(appended.Entries), Attributes);
            }
        }
    }

    public void Sent(RaftMessage message)
    {
        switch (message)
        {
            case AppendEntries { Entries: { Count: > 0 } entries } when RaftMetrics.AppendEntries.Enabled:
                RaftMetrics.AppendEntries.Record(entries.Count, Attributes);
                RaftMetrics.AppendSize.Record(SizeOf(entries), Attributes);
                break;
            case InstallSnapshot install:
                RaftMetrics.SnapshotSent.Add(install.Data.Length, Attributes);
                break;
        }
    }

    public void SnapshotTaken(SnapshotMetadata snapshot, TimeSpan took) => RecordSnapshot("take", snapshot, took);

    public void SnapshotPartReceived(SnapshotMetadata snapshot, TimeSpan now)
    {
        if (_receiving?.Snapshot != snapshot)
        {
            _receiving = (snapshot, now);
        }
    }

    public void SnapshotReceived(SnapshotMetadata snapshot, TimeSpan now)
    {
        RecordSnapshot("receive", snapshot, _receiving is { } receiving ? now - receiving.Since : TimeSpan.Zero);
        _receiving = null;
    }

    public KeyValuePair<string, object?>[] AttributesWith(string key, object value) =>
        [.. Attributes, new(key, value is Enum choice ? JsonNamingPolicy.SnakeCaseLower.ConvertName(choice.ToString()) : value)];

    private static long SizeOf(IReadOnlyList<LogEntry> entries)
    {
        var sizeBytes = 0L;
        for (var i = 0; i < entries.Count; i++)
        {
            sizeBytes += entries[i].SizeBytes;
        }

        return sizeBytes;
    }

    private void RecordSnapshot(string operation, SnapshotMetadata snapshot, TimeSpan took)
    {
        var attributes = AttributesWith("raft.snapshot.operation", operation);
        RaftMetrics.SnapshotDuration.Record(took.TotalSeconds, attributes);
        RaftMetrics.SnapshotSize.Record(snapshot.SizeBytes, attributes);
    }

    /// <summary>Starts one series per enum value and returns their attributes, indexed by value. The values must be 0, 1, 2...</summary>
    private KeyValuePair<string, object?>[][] StartSeries<T>(Counter<long> counter, string key)
        where T : struct, Enum
    {
        var series = Array.ConvertAll(Enum.GetValues<T>(), value => AttributesWith(key, value));
        Array.ForEach(series, attributes => counter.Add(0, attributes));
        return series;
    }
}

/// <summary>
/// Spans of a sampled proposal: <c>raft.propose</c> on the client, <c>raft.replicate</c> and <c>raft.apply</c> on the leader, and
/// <c>raft.journal.write</c> on every server. Trace data never enters the log.
/// </summary>
internal static class RaftTracing
{
    /// <summary>The length of a W3C traceparent, version 00.</summary>
    public const int TraceParentLength = 55;

    private static readonly ActivitySource Source = new(RaftDiagnostics.ActivitySourceName, RaftDiagnostics.Version);

    public static Activity? StartProposal() => Source.StartActivity("raft.propose", ActivityKind.Client);

    public static string? TraceParentOf(Activity? span) =>
        (span ?? Activity.Current) is { Recorded: true, IdFormat: ActivityIdFormat.W3C } recorded ? recorded.Id : null;

    public static ActivityContext? Read(string? traceParent) =>
        traceParent is not null && Source.HasListeners()
            && ActivityContext.TryParse(traceParent, null, isRemote: true, out var context)
            && (context.TraceFlags & ActivityTraceFlags.Recorded) != 0
            ? context
            : null;

    /// <summary>Starts a span without changing Activity.Current, because the actor's thread moves on to other work.</summary>
    public static Activity? Start(
        string name, ActivityKind kind, ActivityContext parent, ServerDiagnostics server, IEnumerable<ActivityLink>? links = null)
    {
        var current = Activity.Current;
        var span = Source.StartActivity(name, kind, parent, server.Attributes, links);
        Activity.Current = current;
        return span;
    }

    public static void End(Activity? span, string? error = null)
    {
        if (span is not null)
        {
            var current = Activity.Current;
            span.SetStatus(error is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error, error).Stop();
            Activity.Current = current;
        }
    }
}

/// <summary>Traces journal writes. A batch has one span, which belongs to its first traced proposal and links to the others.</summary>
internal sealed class WriteTraces(ServerDiagnostics server)
{
    /// <summary>The maximum number of uncommitted batches whose trace context is kept for later AppendEntries messages.</summary>
    private const int MaxBatches = 64;

    private readonly List<(LogIndex First, LogIndex Last, ActivityContext Context)> _uncommitted = [];

    private IReadOnlyList<ActivityContext> _current = [];
    private LogIndex _first;

    public void Begin(IReadOnlyList<ActivityContext> contexts, LogIndex first = default) => (_current, _first) = (contexts, first);

    public void End(LogIndex last = default)
    {
        if (_current.Count > 0 && _first > LogIndex.Zero && last >= _first && _uncommitted.Count < MaxBatches)
        {
            _uncommitted.Add((_first, last, _current[0]));
        }

        _current = [];
    }

    public Activity? StartWrite(Persist persist)
    {
        var entries = _current.Count == 0 ? 0 : persist.Events.OfType<EntriesAppended>().Sum(appended => appended.Entries.Count);
        if (entries == 0)
        {
            return null;
        }

        var links = _current.Skip(1).Select(context => new ActivityLink(context));
        return RaftTracing.Start("raft.journal.write", ActivityKind.Internal, _current[0], server, links)
            ?.SetTag("raft.journal.write.entries", entries);
    }

    public string? TraceParentOf(RaftMessage message)
    {
        if ((_current.Count == 0 && _uncommitted.Count == 0) || message is not AppendEntries { Entries: { Count: > 0 } entries })
        {
            return null;
        }

        foreach (var (first, last, context) in _uncommitted)
        {
            if (entries[0].Index <= last && entries[^1].Index >= first)
            {
                return Write(context);
            }
        }

        return _current.Count > 0 && entries[^1].Index >= _first ? Write(_current[0]) : null;
    }

    /// <summary>Drops the traces of committed batches. A follower that receives those entries later records no span.</summary>
    public void Committed(LogIndex upTo)
    {
        while (_uncommitted.Count > 0 && _uncommitted[0].Last <= upTo)
        {
            _uncommitted.RemoveAt(0);
        }
    }

    public void Clear() => _uncommitted.Clear();

    private static string Write(ActivityContext context) => $"00-{context.TraceId.ToHexString()}-{context.SpanId.ToHexString()}-01";
}
