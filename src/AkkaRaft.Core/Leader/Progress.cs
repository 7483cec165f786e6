namespace AkkaRaft.Core.Leader;

internal enum ProgressState
{
    /// <summary>The match point is unknown, so the leader sends one request at a time.</summary>
    Probe,

    /// <summary>The logs match, so the leader pipelines requests.</summary>
    Replicate,

    Snapshot,
}

/// <summary>The leader's view of one follower (Raft paper, figure 2, "volatile state on leaders").</summary>
internal sealed class Progress(ServerId id, long incarnation, LogIndex nextIndex, long sequence, TimeSpan now)
{
    private readonly InFlightRequests _inFlight = new();
    private long _probeSinceSequence = sequence;

    public ServerId Id { get; } = id;

    public long Incarnation { get; } = incarnation;

    public MemberContact Contact { get; } = new(now);

    public ProgressState State { get; private set; } = ProgressState.Probe;

    /// <summary>Counts only durable entries. Never decreases, and is always less than <see cref="NextIndex"/>.</summary>
    public LogIndex MatchIndex { get; private set; }

    public LogIndex NextIndex { get; private set; } = nextIndex;

    public LogIndex SentCommit { get; private set; }

    public SnapshotInstall? Install { get; private set; }

    public SnapshotMetadata? Installing => Install?.Snapshot;

    /// <summary>The target index and start time of a learner's catch-up round (dissertation, section 4.2.1).</summary>
    public (LogIndex UpTo, TimeSpan Since) CatchUp { get; set; }

    public bool IsIdle => State == ProgressState.Replicate && _inFlight.IsEmpty;

    public bool MaySendEntries(int maxInFlight, long maxInFlightBytes) => State switch
    {
        ProgressState.Probe => !_inFlight.HasProbe,
        ProgressState.Replicate => _inFlight.HasRoom(maxInFlight, maxInFlightBytes),
        _ => false,
    };

    public void Sent(int count, long bytes, LogIndex leaderCommit)
    {
        var last = NextIndex.Previous + count;
        SentCommit = LogIndex.Max(SentCommit, LogIndex.Min(leaderCommit, last));
        if (count == 0)
        {
            return;
        }

        if (State == ProgressState.Probe)
        {
            _inFlight.HasProbe = true;
            return;
        }

        NextIndex = last.Next;
        _inFlight.Add(last, bytes);
    }

    /// <summary>Returns whether the match index advanced. A success ends a probe even if it did not, because the logs match.</summary>
    public bool Accepted(long sequence, LogIndex matchIndex)
    {
        var risen = matchIndex > MatchIndex;
        MatchIndex = LogIndex.Max(MatchIndex, matchIndex);
        NextIndex = LogIndex.Max(NextIndex, MatchIndex.Next);
        _inFlight.AnsweredUpTo(MatchIndex);

        if (State == ProgressState.Probe && sequence >= _probeSinceSequence)
        {
            State = ProgressState.Replicate;
        }
        else if (Installing is { } installing && MatchIndex >= installing.LastIncludedIndex)
        {
            Install = null;
            State = ProgressState.Replicate;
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
        State = ProgressState.Probe;
        NextIndex = LogIndex.Max(prevIndex, MatchIndex).Next;
        _inFlight.Clear();
        _probeSinceSequence = newSequence;
    }

    public void BeginInstall(SnapshotMetadata snapshot, TimeSpan time)
    {
        State = ProgressState.Snapshot;
        Install = new SnapshotInstall(snapshot, time);
        _inFlight.Clear();
    }

    public void CancelInstall(long newSequence)
    {
        Install = null;
        Probe(NextIndex.Previous, newSequence);
    }

    /// <summary>Only for fault injection through <see cref="ProtocolRules.AfterMatch"/>.</summary>
    public void LetMatchFall(LogIndex matchIndex) => MatchIndex = matchIndex;
}

internal sealed class InFlightRequests
{
    private readonly Queue<(LogIndex Last, long Bytes)> _requests = new();

    private long _bytes;

    public bool HasProbe { get; set; }

    public bool IsEmpty => _requests.Count == 0;

    public bool HasRoom(int maxRequests, long maxBytes) =>
        _requests.Count < maxRequests && (_bytes < maxBytes || _requests.Count == 0);

    public void Add(LogIndex last, long bytes)
    {
        _requests.Enqueue((last, bytes));
        _bytes += bytes;
    }

    public void AnsweredUpTo(LogIndex matchIndex)
    {
        while (_requests.TryPeek(out var oldest) && oldest.Last <= matchIndex)
        {
            _bytes -= _requests.Dequeue().Bytes;
        }
    }

    public void Clear()
    {
        _requests.Clear();
        _bytes = 0;
        HasProbe = false;
    }
}

internal sealed class MemberContact(TimeSpan now)
{
    public long AnsweredSequence { get; private set; }

    public TimeSpan Last { get; private set; } = now;

    public bool HasAnswered { get; private set; }

    public int Priority { get; set; }

    public void RecordContact(long sequence, TimeSpan time)
    {
        AnsweredSequence = Math.Max(AnsweredSequence, sequence);
        Last = time;
        HasAnswered = true;
    }
}
