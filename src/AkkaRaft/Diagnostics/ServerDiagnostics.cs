using System.Diagnostics.Metrics;

namespace AkkaRaft.Diagnostics;

/// <summary>One server's metrics and traces. Other threads may only read <see cref="Published"/> and record to instruments.</summary>
internal sealed class ServerDiagnostics : IDisposable
{
    private static readonly TimeSpan PublishInterval = TimeSpan.FromMilliseconds(100);

    private static readonly (RaftRole Role, string Name)[] Roles =
    [
        (RaftRole.Follower, "follower"),
        (RaftRole.PreCandidate, "pre_candidate"),
        (RaftRole.Candidate, "candidate"),
        (RaftRole.Leader, "leader"),
    ];

    private readonly TimeSpan _maxWriteStall;
    private readonly KeyValuePair<string, object?>[][] _byRejection;
    private readonly KeyValuePair<string, object?>[][] _byDoubt;
    private readonly KeyValuePair<string, object?>[][] _byConsistency;
    private TimeSpan _publishedAt = TimeSpan.MinValue;
    private (ServerId Leader, Term Term)? _knownLeader;
    private (SnapshotMetadata Snapshot, TimeSpan Since)? _receiving;
    private bool _isStalled;
    private volatile ServerGauges? _published;

    public ServerDiagnostics(string clusterId, ServerId server, TimeSpan maxWriteStall)
    {
        _maxWriteStall = maxWriteStall;
        Attributes = [new("raft.cluster.id", clusterId), new("raft.server.id", server.Value)];
        _byRejection = AttributesOf<RejectionReason>("raft.rejection.reason");
        _byDoubt = AttributesOf<IndeterminateReason>("raft.indeterminate.reason");
        _byConsistency = AttributesOf<ReadConsistency>("raft.read.consistency");
        Traces = new WriteTraces(this);
        RaftMetrics.Add(this);
        BeginCounters();
        RaftMetrics.Starts.Add(1, Attributes);
    }

    public KeyValuePair<string, object?>[] Attributes { get; }

    public ServerGauges? Published => _published;

    public WriteTraces Traces { get; }

    public (int Sessions, int Rules, LogIndex FailedAt, LogIndex? DivergedAt) StateMachine { get; set; } = (0, 1, LogIndex.Zero, null);

    public void Dispose() => RaftMetrics.Remove(this);

    public bool MustPublish(TimeSpan now) => RaftMetrics.GaugesEnabled && now - PublishInterval >= _publishedAt;

    public void Publish(TimeSpan now, ProtocolStatus status, int pendingWrites, TimeSpan waited)
    {
        _publishedAt = now;
        NoteStall(waited);
        _published = new ServerGauges
        {
            Role = status.Role,
            Term = status.Term.Value,
            KnowsLeader = status.Leader is not null,
            LastIndex = status.LastLogIndex.Value,
            CommitIndex = status.CommitIndex.Value,
            AppliedIndex = status.LastApplied.Value,
            LogEntries = status.LastLogIndex - status.LastIncludedIndex,
            Unapplied = status.UnappliedEntries,
            PendingWrites = pendingWrites,
            StateMachine = StateMachine,
            Backlogs = [.. status.Members.Select(member => (member.Id, Math.Max(0, status.LastLogIndex - member.MatchIndex)))],
        };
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
            case Rejected rejected:
                Rejected(rejected.Reason);
                break;
            case Indeterminate indeterminate:
                RaftMetrics.ProposalsIndeterminate.Add(1, _byDoubt[(int)indeterminate.Reason]);
                break;
        }
    }

    public void Rejected(RejectionReason reason) => RaftMetrics.ProposalsRejected.Add(1, _byRejection[(int)reason]);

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

    public IEnumerable<Measurement<int>> RoleMeasurements() => Published is not { } gauges
        ? []
        : Roles.Select(each => new Measurement<int>(
            gauges.Role == each.Role ? 1 : 0, [.. Attributes, new KeyValuePair<string, object?>("raft.role", each.Name)]));

    public IEnumerable<Measurement<long>> BacklogMeasurements() => Published is not { } gauges
        ? []
        : gauges.Backlogs.Select(each => new Measurement<long>(
            each.Entries, [.. Attributes, new KeyValuePair<string, object?>("raft.peer.id", each.Peer.Value)]));

    private static long SizeOf(IReadOnlyList<LogEntry> entries)
    {
        var sizeBytes = 0L;
        for (var i = 0; i < entries.Count; i++)
        {
            sizeBytes += entries[i].SizeBytes;
        }

        return sizeBytes;
    }

    /// <summary>Starts counters at 0, so that rates and alerts see the first increment.</summary>
    private void BeginCounters()
    {
        foreach (var counter in (Counter<long>[])
            [
                RaftMetrics.ElectionsStarted,
                RaftMetrics.ElectionsWon,
                RaftMetrics.LeaderChanges,
                RaftMetrics.WriteStalls,
                RaftMetrics.SnapshotSent,
            ])
        {
            counter.Add(0, Attributes);
        }

        foreach (var (counter, kinds) in ((Counter<long>, KeyValuePair<string, object?>[][])[])
            [
                (RaftMetrics.ProposalsRejected, _byRejection),
                (RaftMetrics.ProposalsIndeterminate, _byDoubt),
                (RaftMetrics.Reads, _byConsistency),
            ])
        {
            foreach (var attributes in kinds)
            {
                counter.Add(0, attributes);
            }
        }
    }

    private void NoteStall(TimeSpan waited)
    {
        var isStalled = waited >= _maxWriteStall;
        if (isStalled && !_isStalled)
        {
            RaftMetrics.WriteStalls.Add(1, Attributes);
        }

        _isStalled = isStalled;
    }

    private void RecordSnapshot(string operation, SnapshotMetadata snapshot, TimeSpan took)
    {
        if (RaftMetrics.SnapshotDuration.Enabled)
        {
            KeyValuePair<string, object?>[] attributes = [.. Attributes, new("raft.snapshot.operation", operation)];
            RaftMetrics.SnapshotDuration.Record(took.TotalSeconds, attributes);
            RaftMetrics.SnapshotSize.Record(snapshot.SizeBytes, attributes);
        }
    }

    /// <summary>Indexed by the enum's values, which must count up from 0.</summary>
    private KeyValuePair<string, object?>[][] AttributesOf<T>(string key)
        where T : struct, Enum =>
        [.. Enum.GetNames<T>().Select(name => (KeyValuePair<string, object?>[])[.. Attributes, new(key, SnakeCase.Of(name))])];
}
