namespace AkkaRaft.Core.Leader;

/// <summary>
/// Sends entries and heartbeats (Raft paper, section 5.3). A heartbeat checks the entry before nextIndex, so it also detects lost requests,
/// lost replies and restarted followers.
/// </summary>
internal sealed class Replicator(ServerState state, ProgressTracker progress, SnapshotKeeper keeper, SnapshotSender snapshots)
{
    private bool _isNoticeDue;

    public void SendHeartbeats()
    {
        if (keeper.LastIsUnreadable)
        {
            keeper.TakeIfDue();
        }

        foreach (var peer in progress.Peers)
        {
            Send(peer, []);
            snapshots.Resend(peer);
            if (peer.NextIndex <= state.Log.LastIncludedIndex)
            {
                SendEntries(peer);
            }
        }
    }

    public void SendEntries()
    {
        foreach (var peer in progress.Peers)
        {
            SendEntries(peer);
        }
    }

    public void SendEntries(Progress peer)
    {
        if (peer.State != ProgressState.Snapshot && NeedsSnapshot(peer))
        {
            snapshots.Begin(peer);
        }

        while (peer.NextIndex <= state.Log.LastIndex
            && peer.NextIndex > state.Log.LastIncludedIndex
            && peer.MaySendEntries(state.Options.MaxInFlight, state.Options.MaxInFlightBytes))
        {
            Send(peer, state.Log.Batch(peer.NextIndex, state.Options.MaxBatchEntries, state.Options.MaxBatchBytes));
        }
    }

    /// <summary>Uses the conflict hint to back up by whole terms instead of single entries (Raft paper, section 5.3).</summary>
    public void OnAppendRejected(Progress peer, AppendEntriesReply reply)
    {
        var upTo = LogIndex.Min(reply.ConflictIndex, reply.RejectedIndex.Previous);
        peer.Probe(state.Log.LastIndexWithTermAtMost(reply.ConflictTerm, upTo) ?? LogIndex.Zero, progress.NextSequence());
        SendEntries(peer);
    }

    public void CancelInstalls(SnapshotMetadata snapshot)
    {
        foreach (var peer in progress.Peers.Where(peer => peer.Installing == snapshot))
        {
            peer.Probe(peer.NextIndex.Previous, progress.NextSequence());
            SendEntries(peer);
        }
    }

    /// <summary>Sends the commit index to an idle follower after a delay. Under load, the next AppendEntries carries it anyway.</summary>
    public void SendCommitIfIdle(Progress peer)
    {
        if (state.Options.CommitNoticeDelay == TimeSpan.Zero)
        {
            SendCommitNow(peer);
        }
        else if (!_isNoticeDue && LacksCommit(peer))
        {
            _isNoticeDue = true;
            state.Emit(new SetTimer(RaftTimer.CommitNotice, state.Options.CommitNoticeDelay));
        }
    }

    public void SendCommitNow(Progress peer)
    {
        if (LacksCommit(peer))
        {
            Send(peer, []);
        }
    }

    public void OnCommitNoticeTimer()
    {
        _isNoticeDue = false;
        foreach (var peer in progress.Peers)
        {
            SendCommitNow(peer);
        }
    }

    public void SendCommit()
    {
        foreach (var peer in progress.Peers)
        {
            SendCommitIfIdle(peer);
        }
    }

    public void DismissFormerMembers()
    {
        foreach (var peer in progress.Peers)
        {
            if (!state.Configuration.IsMember(peer.Id))
            {
                Send(peer, []);
                progress.Remove(peer);
            }
        }
    }

    /// <summary>True if the follower's next entry was discarded, or if the snapshot is cheaper to send than the entries.</summary>
    private bool NeedsSnapshot(Progress peer)
    {
        // A diverged state must not spread, or it could become the majority's.
        if (keeper.LastReadable is not { } snapshot || keeper.IsRecordPending || state.Fitness.HasDiverged)
        {
            return false;
        }

        return peer.NextIndex <= state.Log.LastIncludedIndex
            || (peer.State == ProgressState.Probe
                && peer.Contact.HasAnswered
                && peer.NextIndex <= snapshot.LastIncludedIndex
                && state.Log.BytesBetween(peer.NextIndex.Previous, snapshot.LastIncludedIndex)
                    > Math.Max(snapshot.SizeBytes, (long)state.Options.MaxInFlight * state.Options.MaxBatchBytes));
    }

    private bool LacksCommit(Progress peer) => peer.IsIdle && peer.SentCommit < LogIndex.Min(CommitFor(peer.MatchIndex), peer.MatchIndex);

    /// <summary>
    /// The commit index to send to a follower. If an entry is skipped, the index stays below that entry until the follower also has the
    /// SkipEntry. Otherwise the follower would apply the skipped entry.
    /// </summary>
    private LogIndex CommitFor(LogIndex held) => state.Rules.LastToApply(state.Skips, state.Commits.CommitIndex, held);

    private void Send(Progress peer, IReadOnlyList<LogEntry> entries)
    {
        var previous = peer.Installing?.LastIncludedIndex ?? LogIndex.Max(peer.NextIndex.Previous, state.Log.LastIncludedIndex);
        var term = peer.Installing?.LastIncludedTerm ?? state.Log.TermAt(previous);
        var commit = CommitFor(previous + entries.Count);
        state.Post(new AppendEntries(state.Id, peer.Id, state.CurrentTerm, previous, term, entries, commit, progress.Sequence)
        {
            Initial = previous == LogIndex.Zero ? state.Configurations.At(LogIndex.Zero) : null,
        });
        if (peer.Installing is null)
        {
            peer.Sent(entries.Count, state.Log.BytesBetween(previous, previous + entries.Count), commit);
        }
    }
}

internal enum ProgressState
{
    /// <summary>The match point is unknown, so the leader sends one request at a time.</summary>
    Probe,

    /// <summary>The logs match, so the leader pipelines requests.</summary>
    Replicate,

    Snapshot,
}

/// <summary>The leader's view of one follower (Raft paper, figure 2, "volatile state on leaders").</summary>
internal sealed class Progress(ServerId id, long incarnation, LogIndex nextIndex, long firstSequence, TimeSpan now)
{
    private readonly Queue<(LogIndex Last, long Bytes)> _inFlight = new();
    private long _inFlightBytes;
    private long _probeSinceSequence = firstSequence;

    public ServerId Id { get; } = id;

    public long Incarnation { get; } = incarnation;

    public FollowerContact Contact { get; } = new(now);

    public ProgressState State { get; private set; } = ProgressState.Probe;

    /// <summary>The last matching entry on the follower's disk. It never decreases, and stays below <see cref="NextIndex"/>.</summary>
    public LogIndex MatchIndex { get; private set; }

    public LogIndex NextIndex { get; private set; } = nextIndex;

    public LogIndex SentCommit { get; private set; }

    public SnapshotInstall? Install { get; private set; }

    public SnapshotMetadata? Installing => Install?.Snapshot;

    /// <summary>The target index and start time of a learner's catch-up round (dissertation, section 4.2.1).</summary>
    public (LogIndex UpTo, TimeSpan Since) CatchUp { get; set; }

    public bool IsIdle => State == ProgressState.Replicate && _inFlight.Count == 0;

    public bool MaySendEntries(int maxInFlight, long maxInFlightBytes) => State switch
    {
        ProgressState.Probe => _inFlight.Count == 0,
        ProgressState.Replicate => _inFlight.Count < maxInFlight && _inFlightBytes < maxInFlightBytes,
        _ => false,
    };

    public void Sent(int count, long bytes, LogIndex leaderCommit)
    {
        var last = NextIndex.Previous + count;
        SentCommit = LogIndex.Max(SentCommit, LogIndex.Min(leaderCommit, last));
        if (count > 0)
        {
            _inFlight.Enqueue((last, bytes));
            _inFlightBytes += bytes;
            NextIndex = State == ProgressState.Probe ? NextIndex : last.Next;
        }
    }

    /// <summary>Records a successful reply, which may start pipelining. Returns whether the match index advanced.</summary>
    public bool Accepted(long sequence, LogIndex matchIndex)
    {
        var risen = matchIndex > MatchIndex;
        MatchIndex = LogIndex.Max(MatchIndex, matchIndex);
        NextIndex = LogIndex.Max(NextIndex, MatchIndex.Next);
        while (State == ProgressState.Replicate && _inFlight.TryPeek(out var oldest) && oldest.Last <= MatchIndex)
        {
            _inFlightBytes -= _inFlight.Dequeue().Bytes;
        }

        if ((State == ProgressState.Probe && sequence >= _probeSinceSequence) || MatchIndex >= Installing?.LastIncludedIndex)
        {
            Enter(ProgressState.Replicate);
        }

        return risen;
    }

    public bool IsStaleReply(long sequence, LogIndex rejectedIndex) =>
        State == ProgressState.Snapshot
        || rejectedIndex <= MatchIndex
        || sequence < _probeSinceSequence
        || (State == ProgressState.Probe && rejectedIndex != NextIndex.Previous);

    public void Probe(LogIndex prevIndex, long newSequence)
    {
        Enter(ProgressState.Probe);
        NextIndex = LogIndex.Max(prevIndex, MatchIndex).Next;
        _probeSinceSequence = newSequence;
    }

    public void BeginInstall(SnapshotMetadata snapshot, TimeSpan time) => Enter(ProgressState.Snapshot, new(snapshot, time));

    /// <summary>Overwrites the match index. Used only to inject a bug through <see cref="ProtocolRules.AfterMatch"/>.</summary>
    public void LetMatchFall(LogIndex matchIndex) => MatchIndex = matchIndex;

    private void Enter(ProgressState next, SnapshotInstall? install = null)
    {
        (State, Install) = (next, install);
        _inFlight.Clear();
        _inFlightBytes = 0;
    }
}

internal sealed class FollowerContact(TimeSpan now)
{
    public long AnsweredSequence { get; private set; }

    public TimeSpan Last { get; private set; } = now;

    public bool HasAnswered { get; private set; }

    public int Priority { get; set; }

    public Fitness Fitness { get; set; }

    public void Record(long sequence, TimeSpan time)
    {
        AnsweredSequence = Math.Max(AnsweredSequence, sequence);
        Last = time;
        HasAnswered = true;
    }
}

/// <summary>Tracks the progress of all followers, and computes how far a quorum of them has advanced.</summary>
internal sealed class ProgressTracker
{
    private readonly ServerState _state;
    private ClusterConfiguration _configuration;

    public ProgressTracker(ServerState state, long lastSequence)
    {
        _state = state;
        Sequence = lastSequence + 1;
        Peers = [.. state.OtherMembers.Select(ProgressOf)];
        _configuration = state.Configuration;
    }

    /// <summary>The followers, sorted by name. A removed member stays here until its removal is committed.</summary>
    public Progress[] Peers { get; private set; }

    /// <summary>Numbers the leader's requests. It is not reset between terms, so replies from an earlier term never count.</summary>
    public long Sequence { get; private set; }

    public TimeSpan LastQuorumContact => TimeSpan.FromTicks(
        Quorum.Reached(_state.QuorumConfiguration, this, static (tracker, id) => tracker.LastContactOf(id).Ticks));

    public LogIndex QuorumMatch =>
        new(Quorum.Reached(_state.QuorumConfiguration, this, static (tracker, id) => tracker.MatchOf(id).Value));

    public long QuorumSequence => Quorum.Reached(_state.QuorumConfiguration, this, static (tracker, id) => tracker.SequenceOf(id));

    public long NextSequence() => ++Sequence;

    public Progress? Of(ServerId id)
    {
        foreach (var peer in Peers)
        {
            if (peer.Id == id)
            {
                return peer;
            }
        }

        return null;
    }

    public void AssertInvariants()
    {
        foreach (var peer in Peers)
        {
            _state.Require(peer.MatchIndex < peer.NextIndex, $"{peer.Id} has matchIndex {peer.MatchIndex} >= nextIndex {peer.NextIndex}");
            _state.Require(peer.NextIndex <= _state.Log.LastIndex.Next, $"{peer.Id} has nextIndex {peer.NextIndex}, beyond the log");
        }
    }

    public bool IsResponsive(Progress peer) => peer.Contact.HasAnswered && !IsSilent(peer);

    public bool IsSilent(Progress peer) => _state.Now - peer.Contact.Last >= 2 * _state.Options.ElectionTimeoutMax;

    /// <summary>Starts tracking new members. A member with a new data directory starts over: it has lost what it acknowledged.</summary>
    public void Update()
    {
        if (ReferenceEquals(_configuration, _state.Configuration))
        {
            return;
        }

        _configuration = _state.Configuration;
        var added = _state.OtherMembers.Where(member => Of(member)?.Incarnation != _state.IncarnationOf(member)).ToList();
        if (added.Count > 0)
        {
            NextSequence();
            Peers = [.. Peers.Where(peer => !added.Contains(peer.Id)).Concat(added.Select(ProgressOf)).OrderBy(peer => peer.Id)];
        }
    }

    public void Remove(Progress former) => Peers = [.. Peers.Where(peer => peer != former)];

    public IReadOnlyList<MemberStatus> Statuses() =>
    [
        .. Peers.Select(peer => new MemberStatus(peer.Id, peer.MatchIndex, peer.NextIndex, _state.Now - peer.Contact.Last)
        {
            Installing = peer.Installing, InstalledBytes = peer.Install?.StoredBytes ?? 0,
        }),
    ];

    private Progress ProgressOf(ServerId member) =>
        new(member, _state.IncarnationOf(member), _state.Log.LastIndex.Next, Sequence, _state.Now);

    private long SequenceOf(ServerId id) => id == _state.Id ? Sequence : Of(id)?.Contact.AnsweredSequence ?? 0;

    private TimeSpan LastContactOf(ServerId id) => id == _state.Id ? _state.Now : Of(id)?.Contact.Last ?? TimeSpan.Zero;

    private LogIndex MatchOf(ServerId id) => id == _state.Id
        ? _state.Rules.OwnMatch(_state.Writes.DurableIndex, _state.Log.LastIndex)
        : Of(id)?.MatchIndex ?? LogIndex.Zero;
}
