namespace AkkaRaft.Core.Leader;

/// <summary>
/// Uses the log as the leader's lease (Davis et al., "LeaseGuard: Raft Leases Done Right"). A committed entry grants a lease that starts
/// when the entry was appended. A new leader commits nothing until all earlier leases have expired.
/// </summary>
/// <remarks>
/// Every later leader has that entry (Leader Completeness), and received it after it was appended. It waits a full
/// <see cref="RaftOptions.LeaseDuration"/> from the last entry that it received. The old lease is shorter by the allowed drift, so it
/// expires before anything new is committed. Clocks need not be synchronized.
/// </remarks>
internal sealed class LogLease
{
    private readonly ServerState _state;
    private readonly TimeSpan _formerUntil;
    private readonly Queue<(LogIndex First, TimeSpan At)> _uncommitted = new();

    private TimeSpan _lastAppend;
    private TimeSpan? _lastRead;

    public LogLease(ServerState state, bool isTransfer)
    {
        _state = state;
        _formerUntil = state.Log.LastIndex == LogIndex.Zero || (isTransfer && FormerLeaderHadCommitted())
            ? TimeSpan.Zero
            : state.Term.LastEntryAt + state.Options.LeaseDuration;
    }

    public TimeSpan Until { get; private set; }

    public bool MayCommit => !IsUsed || _state.Rules.FormerLeaseHasEnded(_state.Now, _formerUntil);

    /// <summary>Shortened so that the leader commits as soon as earlier leases expire.</summary>
    public TimeSpan NextHeartbeat => IsUsed && _formerUntil > _state.Now && _formerUntil - _state.Now < _state.Options.HeartbeatInterval
        ? _formerUntil - _state.Now
        : _state.Options.HeartbeatInterval;

    public bool IsUsed => _state.Options.LeaseReads == LeaseReads.Log;

    private TimeSpan Length
    {
        get
        {
            var drift = _state.Options.MaxClockDrift;
            return _state.Options.LeaseDuration * ((1 - drift) / (1 + drift));
        }
    }

    public void NoteAppended(LogIndex first)
    {
        if (IsUsed)
        {
            _lastAppend = _state.Now;
            _uncommitted.Enqueue((first, _state.Now));
        }
    }

    public void NoteCommitted()
    {
        while (_uncommitted.TryPeek(out var append) && append.First <= _state.Commits.CommitIndex)
        {
            _uncommitted.Dequeue();
            Until = _state.Rules.LogLeaseBegins(append.At, _state.Now) + Length;
        }
    }

    /// <summary>Records a read and returns whether to renew the lease. An isolated read is not worth an entry.</summary>
    public bool NeedsEntryForReads()
    {
        if (!IsUsed)
        {
            return false;
        }

        var isLone = _lastRead is not { } last || _state.Now - last >= Length;
        _lastRead = _state.Now;
        return !isLone
            && !_state.Writes.DiskIsFull
            && _state.Commits.CommitIndex == _state.Log.LastIndex
            && _state.Now - _lastAppend >= Length / 2;
    }

    /// <summary>A leader gives up its lease in a transfer. If it had committed in its term, all older leases have expired too.</summary>
    private bool FormerLeaderHadCommitted() =>
        _state.Log.TermAt(_state.Commits.CommitIndex).Next == _state.Term.CurrentTerm;
}
