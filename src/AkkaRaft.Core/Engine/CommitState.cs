using AkkaRaft.Core.Log;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Engine;

internal readonly record struct WaitingRead(RequestId Request, TimeSpan Since);

/// <summary>Tracks the commit index and passes committed entries to the state machine (Raft paper, section 5.3).</summary>
internal sealed class CommitState(ServerState state, LogIndex commitIndex)
{
    private readonly List<SnapshotMetadata> _restoring = [];
    private readonly List<ReadAtIndex> _waiting = [];

    /// <summary>The index of the snapshot that the state machine started from.</summary>
    private LogIndex _applyBase = commitIndex;

    /// <summary>The index up to which decisions are carried out. It exceeds the commit index only on a follower with other code.</summary>
    private LogIndex _decidedUpTo = commitIndex;

    public LogIndex CommitIndex { get; private set; } = commitIndex;

    /// <summary>The last entry passed to the state machine. It trails the commit index while a SkipEntry is uncommitted.</summary>
    public LogIndex LastIssued { get; private set; } = commitIndex;

    /// <summary>The last entry that this server has passed to the state machine as a leader. Only those have clients to answer.</summary>
    public LogIndex AnswersUpTo { get; private set; }

    public LogIndex LastApplied { get; private set; }

    public LogIndex AppliedOrRestored =>
        LogIndex.Max(LastApplied, _restoring.Count == 0 ? LogIndex.Zero : _restoring[^1].LastIncludedIndex);

    public IReadOnlyList<SnapshotMetadata> Restoring => _restoring;

    /// <summary>The snapshot from which the state machine is being rebuilt, or null.</summary>
    public SnapshotMetadata? RebuildingFrom { get; private set; }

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
        CarryOutDecisions(index);
        CommitIndex = index;
        Issue(proposers);
    }

    /// <summary>Carries out the decisions up to an index that the leader has committed, without committing any further entry.</summary>
    public void DecideUpTo(LogIndex index)
    {
        if (index > _decidedUpTo)
        {
            CarryOutDecisions(index);
            Issue(proposers: null);
        }
    }

    /// <summary>
    /// A former leader whose state machine has halted must say that it answers nobody. Otherwise the others could not skip a later entry,
    /// and would halt too.
    /// </summary>
    public void OnRequestsAbandoned(LogIndex upTo)
    {
        if (upTo >= AnswersUpTo)
        {
            AnswersUpTo = LogIndex.Zero;
        }
    }

    /// <summary>Gives the state machine the last snapshot and the entries after it again, with all decisions that are committed.</summary>
    public void Rebuild(RebuildWanted wanted, SnapshotKeeper snapshots)
    {
        // A snapshot from the leader is already on its way to the state machine.
        if (wanted.UpTo < _applyBase)
        {
            return;
        }

        var begin = snapshots.Last ?? new SnapshotMetadata(LogIndex.Zero, Term.Zero, state.Configurations.At(LogIndex.Zero), 0, "");
        if (wanted.Undone is { } undone)
        {
            state.Require(begin.LastIncludedIndex < undone, $"{SkipDecisions.IncludedInSnapshot(undone)}");
            snapshots.DropPending();
        }

        var entries = new LogEntry[Math.Max(0, wanted.UpTo - begin.LastIncludedIndex)];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = ToApply(state.Log[begin.LastIncludedIndex + (i + 1)]);
        }

        RebuildingFrom = snapshots.Last;
        state.Emit(new RebuildState(wanted.Number, begin, entries));
        snapshots.ShortenNextRebuild();
    }

    private void CarryOutDecisions(LogIndex upTo)
    {
        if (upTo <= _decidedUpTo)
        {
            return;
        }

        var decisions = state.Skips.Between(_decidedUpTo, upTo);
        for (var i = 0; i < decisions.Count; i++)
        {
            OnDecided(decisions[i]);
        }

        _decidedUpTo = upTo;
    }

    private void OnDecided(SkipDecision decision)
    {
        // This server has applied the entry, and may have to stop because of that. The leader must learn of the loss first.
        if (decision.Entry.IsPresumed && decision.Skipped > state.Machine.LastSkipped && decision.Skipped <= state.Machine.EverApplied)
        {
            state.Reports.InformLeader();
        }

        if (decision.Skipped > _applyBase && decision.Skipped <= LastIssued)
        {
            state.Emit(EffectOf(decision));
        }
    }

    private void Issue(IProposers? proposers)
    {
        var end = state.Rules.LastToApply(state.Skips, CommitIndex, _decidedUpTo);
        var next = state.Rules.NextToApply(LastIssued);
        while (next <= end)
        {
            var last = LogIndex.Min(end, next.Previous + state.Options.MaxBatchEntries);
            state.Emit(CollectCommitted(next, last, proposers));
            Backlog.Add(last, last - next.Previous, state.Log.BytesBetween(next.Previous, last));
            if (proposers is not null)
            {
                AnswersUpTo = last;
            }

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
        _decidedUpTo = LogIndex.Max(_decidedUpTo, CommitIndex);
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
        state.Require(upTo <= LastIssued, $"entry {upTo} was reported as applied, but the last entry issued is {LastIssued}");

        // The state machine reports no progress while it waits for a rebuild.
        RebuildingFrom = null;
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
            requests[i] = proposers?.RemoveRequest(entry);
            entries[i] = ToApply(entry);
        }

        return new Apply(entries, requests);
    }

    private LogEntry ToApply(LogEntry entry) => state.Skips.About(entry.Index) is { } decision && decision.At <= _decidedUpTo
        ? entry with { Payload = SkippedPayload.InPlaceOf(entry.Payload, EffectOf(decision)) }
        : entry;

    private static ApplySkip EffectOf(SkipDecision decision) =>
        new(decision.Skipped, decision.Entry.Error) { IsPresumed = decision.Entry.IsPresumed };

    private readonly record struct ReadAtIndex(LogIndex Index, WaitingRead Read);
}
