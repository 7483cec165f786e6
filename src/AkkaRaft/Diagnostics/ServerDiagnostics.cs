using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;

namespace AkkaRaft.Diagnostics;

/// <summary>One server's metrics and traces. Outside the server's actor, call only methods that change no fields.</summary>
internal sealed class ServerDiagnostics : IDisposable
{
    private static readonly TimeSpan PublishInterval = TimeSpan.FromMilliseconds(100);

    private readonly TimeSpan _maxWriteStall;
    private readonly MetricSeries _series;
    private TimeSpan _publishedAt = TimeSpan.MinValue;
    private Leadership? _knownLeader;
    private Download? _receiving;
    private bool _isStalled;

    public ServerDiagnostics(MetricSeries series, TimeSpan maxWriteStall)
    {
        _series = series;
        _maxWriteStall = maxWriteStall;
        Traces = new WriteTraces(this);
        RaftMetrics.Starts.Add(1, Attributes);
    }

    public KeyValuePair<string, object?>[] Attributes => _series.Attributes;

    public WriteTraces Traces { get; }

    /// <summary>When the first of the certificates expires; null without TLS.</summary>
    public IReadOnlyList<ICertificateSource> Certificates { get; init; } = [];

    public DateTimeOffset? CertificateExpiry => Certificates.SelectMany(source => source.InUse).Min(each => (DateTimeOffset?)each.NotAfter);

    public StateMachineGauges StateMachine { get; set; } =
        new(Sessions: 0, StateMachineVersion: 1, FailedAt: LogIndex.Zero, DivergedAt: null);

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

        if (changed.Leader is { } leader && _knownLeader != new Leadership(leader, changed.Term))
        {
            _knownLeader = new Leadership(leader, changed.Term);
            RaftMetrics.LeaderChanges.Add(1, Attributes);
        }
    }

    public void Committed(TimeSpan after) => RaftMetrics.CommitDuration.Record(after.TotalSeconds, Attributes);

    public void Applied(TimeSpan after) => RaftMetrics.ApplyDuration.Record(after.TotalSeconds, Attributes);

    public void Queued(TimeSpan waited) => RaftMetrics.QueueDelay.Record(waited.TotalSeconds, Attributes);

    public void Shed(int count) => RaftMetrics.QueueRejections.Add(count, Attributes);

    public void Failed(RequestFailure failure)
    {
        switch (failure)
        {
            case Rejection rejected:
                RaftMetrics.ProposalsRejected.Add(1, _series.ByRejection[(int)rejected.Reason]);
                break;
            case UnknownOutcome indeterminate:
                RaftMetrics.ProposalsIndeterminate.Add(1, _series.ByDoubt[(int)indeterminate.Reason]);
                break;
        }
    }

    public void CommandFailed() => RaftMetrics.CommandsFailed.Add(1, Attributes);

    public void HandlerFailed(string name) => RaftMetrics.HandlerFailures.Add(1, AttributesWith("raft.event_handler.name", name));

    public void ReadsServed(ReadConsistency consistency, int count) =>
        RaftMetrics.Reads.Add(count, _series.ByConsistency[(int)consistency]);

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
            case AppendEntries { Carried: { Count: > 0 } entries } when RaftMetrics.AppendEntries.Enabled:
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
            _receiving = new Download(snapshot, now);
        }
    }

    public void SnapshotReceived(SnapshotMetadata snapshot, TimeSpan now)
    {
        RecordSnapshot("receive", snapshot, _receiving is { } receiving ? now - receiving.Since : TimeSpan.Zero);
        _receiving = null;
    }

    public KeyValuePair<string, object?>[] AttributesWith(string key, object value) => _series.AttributesWith(key, value);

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

    private sealed record Download(SnapshotMetadata Snapshot, TimeSpan Since);
}
