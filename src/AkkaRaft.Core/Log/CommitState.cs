using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Log;

internal readonly record struct WaitingRead(RequestId Request, TimeSpan Since);

/// <summary>Tracks the commit index and passes committed entries to the state machine (Raft paper, section 5.3).</summary>
internal sealed class CommitState(ServerState state, LogIndex commitIndex)
{
    private readonly List<SnapshotMetadata> _restoring = [];
    private readonly List<ReadAtIndex> _waiting = [];

    /// <summary>The index of the snapshot that the state machine started from.</summary>
    private LogIndex _applyBase = commitIndex;

    /// <summary>The highest value that LastIssued has had. LastIssued moves back when the state machine restarts from a snapshot.</summary>
    private LogIndex _highestIssued = commitIndex;

    /// <summary>A skipped entry that the state machine had already received when the skip was committed.</summary>
    private LogIndex? _skippedLate;

    private IProposers? _waitingProposers;

    public LogIndex CommitIndex { get; private set; } = commitIndex;

    /// <summary>The last entry passed to the state machine. It trails the commit index while a SkipEntry is uncommitted.</summary>
    public LogIndex LastIssued { get; private set; } = commitIndex;

    public LogIndex LastApplied { get; private set; }

    public LogIndex AppliedOrRestored =>
        LogIndex.Max(LastApplied, _restoring.Count == 0 ? LogIndex.Zero : _restoring[^1].LastIncludedIndex);

    public IReadOnlyList<SnapshotMetadata> Restoring => _restoring;

    public ApplyBacklog Backlog { get; } = new(state);

    public int WaitingReads => _waiting.Count;

    public long UnappliedBytes(LogIndex upTo) => state.Log.BytesBetween(AppliedOrRestored, upTo);

    public void CommitTo(LogIndex index, IProposers? proposers = null)
    {
        if (index <= CommitIndex)
        {
            return;
        }

        state.Require(index <= state.Log.LastIndex, $"entry {index} cannot be committed: it is beyond the end of the log");
        var decisions = state.Skips.Between(CommitIndex, index);
        for (var i = 0; i < decisions.Count; i++)
        {
            OnDecided(decisions[i]);
        }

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

    /// <summary>Notes that the state machine must go back to before an entry, unless it has been restored to a later one.</summary>
    public void MustUndo(LogIndex skipped)
    {
        if (WasIssued(skipped))
        {
            _skippedLate = LogIndex.Min(_skippedLate ?? skipped, skipped);
        }
    }

    /// <summary>Restarts the state machine from a snapshot if it has already received an entry that is now skipped.</summary>
    public void LeaveOutSkipped(SnapshotKeeper snapshots)
    {
        if (_skippedLate is not { } skipped)
        {
            return;
        }

        var begin = snapshots.Last ?? new SnapshotMetadata(LogIndex.Zero, Term.Zero, state.Configurations.At(LogIndex.Zero), 0, "");
        state.Require(
            begin.LastIncludedIndex < skipped,
            $"the cluster has decided to skip entry {skipped}, but {begin} already includes it: move the data directory aside");
        _skippedLate = null;
        snapshots.DropPending();
        Backlog.Clear();
        LastIssued = begin.LastIncludedIndex;
        _applyBase = begin.LastIncludedIndex;
        Restore(begin);
        Issue(_waitingProposers);
        _waitingProposers = null;
    }

    private bool WasIssued(LogIndex index) => index > _applyBase && index <= LastIssued;

    private void OnDecided(SkipDecision decision)
    {
        if (decision.Error is null)
        {
            MustUndo(decision.Skipped);
        }
        else if (WasIssued(decision.Skipped))
        {
            // The state machine is probably waiting at that entry with its state intact, and can continue without a restore.
            state.Emit(new FailEntry(decision.Skipped, decision.Error));
        }
    }

    private void Issue(IProposers? proposers)
    {
        var end = state.Rules.LastToApply(state.Skips, CommitIndex, CommitIndex);
        var next = state.Rules.NextToApply(LastIssued);
        while (next <= end)
        {
            var last = LogIndex.Min(end, next.Previous + state.Options.MaxBatchEntries);
            state.Emit(CollectCommitted(next, last, proposers));
            Backlog.Add(last, last - next.Previous, state.Log.BytesBetween(next.Previous, last));
            next = last.Next;
        }

        LastIssued = LogIndex.Max(LastIssued, end);
        ServeReads();
    }

    public void CommitSnapshot(SnapshotMetadata snapshot)
    {
        CommitIndex = snapshot.LastIncludedIndex;
        LastIssued = CommitIndex;
        _applyBase = CommitIndex;
        _highestIssued = CommitIndex;
        Restore(snapshot);
        ServeReads();
    }

    public void Restore(SnapshotMetadata snapshot)
    {
        _restoring.Add(snapshot);
        Backlog.Add(snapshot.LastIncludedIndex, entries: 0, sizeBytes: 0);
        state.Emit(new RestoreSnapshot(snapshot));
    }

    public void NoteApplied(LogIndex upTo)
    {
        state.Require(upTo <= _highestIssued, $"entry {upTo} was reported as applied, but the last entry issued is {_highestIssued}");
        LastApplied = LogIndex.Max(LastApplied, upTo);
        Backlog.RemoveUpTo(upTo);
        state.Log.PackUpTo(LastApplied);
        _restoring.RemoveAll(snapshot => snapshot.LastIncludedIndex <= LastApplied);
    }

    public void ServeAfter(LogIndex index, WaitingRead read)
    {
        if (index <= LastIssued)
        {
            state.Emit(new Serve(read.Request, index));
        }
        else
        {
            _waiting.Add(new ReadAtIndex(index, read));
        }
    }

    public void RejectReadsBefore(TimeSpan oldest)
    {
        foreach (var (_, read) in _waiting.Where(waiting => waiting.Read.Since < oldest))
        {
            state.Reject(
                read.Request, RejectionReason.NotCaughtUp, $"the commit index of {state.Id} is only {CommitIndex}");
        }

        _waiting.RemoveAll(waiting => waiting.Read.Since < oldest);
    }

    private void ServeReads()
    {
        if (_waiting.Count == 0)
        {
            return;
        }

        foreach (var (index, read) in _waiting.Where(waiting => waiting.Index <= LastIssued))
        {
            state.Emit(new Serve(read.Request, index));
        }

        _waiting.RemoveAll(waiting => waiting.Index <= LastIssued);
    }

    private Apply CollectCommitted(LogIndex first, LogIndex last, IProposers? proposers)
    {
        var entries = new LogEntry[last - first + 1];
        var requests = new RequestId?[entries.Length];
        for (var i = 0; i < entries.Length; i++)
        {
            var entry = state.Log[first + i];
            requests[i] = entry.Index > _highestIssued ? proposers?.RemoveRequest(entry) : null;
            entries[i] = state.Skips.About(entry.Index) is { } decision && decision.At <= CommitIndex
                ? entry with { Payload = decision.Replace(entry.Payload) }
                : entry;
        }

        _highestIssued = LogIndex.Max(_highestIssued, last);
        return new Apply(entries, requests);
    }

    private readonly record struct ReadAtIndex(LogIndex Index, WaitingRead Read);
}
