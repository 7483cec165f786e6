namespace AkkaRaft.Core;

/// <summary>A client's read that waits on this server.</summary>
/// <param name="Request">The read.</param>
/// <param name="Since">When it came.</param>
internal readonly record struct WaitingRead(RequestId Request, TimeSpan Since);

/// <summary>Clients that wait for the entries that they proposed. Only a leader has them.</summary>
internal interface IProposers
{
    /// <summary>The request that waits for an entry that is committed now, or null.</summary>
    RequestId? TakeRequest(LogEntry entry);
}

/// <summary>From the commit index to the state machine, on every server (Raft paper, section 5.3).</summary>
internal sealed class CommitState(ServerState state, LogIndex commitIndex)
{
    /// <summary>Snapshots that the state machine was told to restore and has not reported as restored.</summary>
    private readonly List<SnapshotMetadata> _restoring = [];

    /// <summary>Reads that wait until an index is committed here.</summary>
    private readonly List<(LogIndex Index, WaitingRead Read)> _waiting = [];

    /// <summary>The state machine began with the state of this index.</summary>
    private LogIndex _applyBase = commitIndex;

    /// <summary>The last entry that the state machine was ever handed, even if it began again since.</summary>
    private LogIndex _highestIssued = commitIndex;

    /// <summary>The last entry that was handed to the state machine before the cluster decided to leave it out; null if there is none.</summary>
    private LogIndex? _skippedLate;

    /// <summary>Clients that wait for the entries after that decision.</summary>
    private IProposers? _waitingProposers;

    /// <summary>Index of the last entry that is known to be committed. It never falls.</summary>
    public LogIndex CommitIndex { get; private set; } = commitIndex;

    /// <summary>The last entry that was handed to the state machine. Committed entries after it wait for a decision to skip.</summary>
    public LogIndex LastIssued { get; private set; } = commitIndex;

    /// <summary>Index of the last entry that the state machine has reported as applied. It never falls.</summary>
    public LogIndex LastApplied { get; private set; }

    /// <summary>Up to here nothing is left to apply, but for a snapshot that is being restored: one state, whatever its index.</summary>
    public LogIndex AppliedOrRestored =>
        LogIndex.Max(LastApplied, _restoring.Count == 0 ? LogIndex.Zero : _restoring[^1].LastIncludedIndex);

    /// <summary>Snapshots that are being restored.</summary>
    public IReadOnlyList<SnapshotMetadata> Restoring => _restoring;

    /// <summary>How many reads wait for an index.</summary>
    public int WaitingReads => _waiting.Count;

    /// <summary>The bytes of the entries up to an index that the state machine has not applied.</summary>
    public long UnappliedBytes(LogIndex upTo) => state.Log.BytesBetween(AppliedOrRestored, upTo);

    /// <summary>
    /// Commits up to an index: the state machine gets the entries, and reads that waited for them are served. An entry that the cluster may
    /// decide to leave out waits for that decision.
    /// </summary>
    public void CommitTo(LogIndex index, IProposers? proposers = null)
    {
        if (index <= CommitIndex)
        {
            return;
        }

        state.Require(index <= state.Log.LastIndex, $"{index} cannot be committed");
        _skippedLate ??= state.Skips.FirstSkipped(CommitIndex, index, _applyBase, LastIssued);
        CommitIndex = index;
        if (_skippedLate is null)
        {
            Issue(proposers);
        }
        else
        {
            _waitingProposers = proposers;
        }
    }

    /// <summary>
    /// Has the state machine begin again from a snapshot, if it was handed an entry that the cluster has decided to leave out (<see
    /// cref="SkipEntry"/>).
    /// </summary>
    public void LeaveOutSkipped(SnapshotKeeper snapshots)
    {
        if (_skippedLate is not { } skipped)
        {
            return;
        }

        var begin = snapshots.Last ?? new SnapshotMetadata(LogIndex.Zero, Term.Zero, state.Configurations.At(LogIndex.Zero), 0, "");
        state.Require(
            begin.LastIncludedIndex < skipped,
            $"the cluster has decided to leave out entry {skipped}, and {begin} contains its effect: move the data directory aside");
        _skippedLate = null;
        snapshots.DropPending();
        (LastIssued, _applyBase) = (begin.LastIncludedIndex, begin.LastIncludedIndex);
        Restore(begin);
        Issue(_waitingProposers);
        _waitingProposers = null;
    }

    private void Issue(IProposers? proposers)
    {
        var end = state.Rules.LastToApply(state.Skips, CommitIndex, CommitIndex);
        var next = state.Rules.NextToApply(LastIssued);
        while (next <= end)
        {
            var last = LogIndex.Min(end, next.Previous + state.Options.MaxBatchEntries);
            state.Step.Emit(new Apply(TakeCommitted(next, last, proposers)));
            next = last.Next;
        }

        LastIssued = LogIndex.Max(LastIssued, end);
        ServeReads();
    }

    /// <summary>Commits what a snapshot stands for, which has taken the log's place.</summary>
    public void CommitSnapshot(SnapshotMetadata snapshot)
    {
        CommitIndex = snapshot.LastIncludedIndex;
        (LastIssued, _applyBase, _highestIssued) = (CommitIndex, CommitIndex, CommitIndex);
        Restore(snapshot);
        ServeReads();
    }

    /// <summary>Has the state machine restore a snapshot.</summary>
    public void Restore(SnapshotMetadata snapshot)
    {
        _restoring.Add(snapshot);
        state.Step.Emit(new RestoreSnapshot(snapshot));
    }

    /// <summary>The state machine has applied entries.</summary>
    public void NoteApplied(LogIndex upTo)
    {
        state.Require(upTo <= _highestIssued, $"{upTo} was applied and only {_highestIssued} handed out");
        LastApplied = LogIndex.Max(LastApplied, upTo);
        _restoring.RemoveAll(snapshot => snapshot.LastIncludedIndex <= LastApplied);
    }

    /// <summary>Serves a read from the state behind an index, as soon as that is committed here.</summary>
    public void ServeBehind(LogIndex index, WaitingRead read)
    {
        if (index <= LastIssued)
        {
            state.Step.Emit(new Serve(read.Request, index));
        }
        else
        {
            _waiting.Add((index, read));
        }
    }

    /// <summary>Rejects the reads that came before a time and whose index is still not committed here.</summary>
    public void RejectReadsBefore(TimeSpan oldest)
    {
        foreach (var (_, read) in _waiting)
        {
            if (read.Since < oldest)
            {
                state.Reject(
                    read.Request,
                    RejectionReason.NotCaughtUp,
                    $"{CommitIndex} is the last entry that {state.Id} knows to be committed");
            }
        }

        _waiting.RemoveAll(waiting => waiting.Read.Since < oldest);
    }

    private void ServeReads()
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        foreach (var (index, read) in _waiting)
        {
            if (index <= LastIssued)
            {
                state.Step.Emit(new Serve(read.Request, index));
            }
        }

        _waiting.RemoveAll(waiting => waiting.Index <= LastIssued);
    }

    private CommittedEntry[] TakeCommitted(LogIndex first, LogIndex last, IProposers? proposers)
    {
        var committed = new CommittedEntry[last - first + 1];
        for (var i = 0; i < committed.Length; i++)
        {
            var entry = state.Log[first + i];
            var request = entry.Index > _highestIssued ? proposers?.TakeRequest(entry) : null;
            committed[i] = new CommittedEntry(
                state.Skips.IsSkipped(entry.Index, CommitIndex) ? entry with { Payload = NoOp.Instance } : entry, request);
        }

        _highestIssued = LogIndex.Max(_highestIssued, last);
        return committed;
    }
}
