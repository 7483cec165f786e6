using AkkaRaft.Core.Log;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Engine;

internal readonly record struct WaitingRead(IRequest Request, TimeSpan Since);

/// <summary>Tracks the commit index and passes committed entries to the state machine (Raft paper, section 5.3).</summary>
internal sealed class CommitState(ServerState state, LogIndex commitIndex)
{
    private readonly List<SnapshotMetadata> _restoring = [];
    private readonly List<ReadAtIndex> _waiting = [];

    /// <summary>The index of the snapshot that the state machine started from. It has applied only the later entries itself.</summary>
    public LogIndex ApplyBase { get; private set; } = commitIndex;

    public LogIndex CommitIndex { get; private set; } = commitIndex;

    /// <summary>The commit index in the latest AppendEntries.</summary>
    public LogIndex LeaderCommit { get; private set; }

    /// <summary>Whether there has been an AppendEntries since the start, and since the last snapshot was received.</summary>
    public bool IsLeaderCommitRecent { get; private set; }

    /// <summary>The last entry whose outcome this server knows: a leader has applied it, or this log has its skip.</summary>
    public LogIndex LastOutcome { get; private set; } = commitIndex;

    /// <summary>The last entry that the state machine may get now. Only a leader tries entries whose outcome is unknown.</summary>
    public LogIndex ApplyLimit
    {
        get
        {
            // The committed no-op tells later leaders that they must ask this one.
            var mayTry = state.Term.Role == RaftRole.Leader && state.Log.Holds(CommitIndex, state.CurrentTerm);
            return state.Skips.LastToApply(mayTry ? CommitIndex : LastOutcome, known: CommitIndex);
        }
    }

    /// <summary>The last entry passed to the state machine.</summary>
    public LogIndex LastIssued { get; private set; } = commitIndex;

    public LogIndex LastApplied { get; private set; }

    public LogIndex AppliedOrRestored =>
        LogIndex.Max(LastApplied, _restoring.Count == 0 ? LogIndex.Zero : _restoring[^1].LastIncludedIndex);

    public IReadOnlyList<SnapshotMetadata> Restoring => _restoring;

    /// <summary>The snapshot from which the state machine is being rebuilt, or null.</summary>
    public SnapshotMetadata? RebuildingFrom { get; private set; }

    public ApplyBacklog Backlog { get; } = new(state);

    public int WaitingReads => _waiting.Count;

    public long UnappliedBytes(LogIndex upTo) => state.Log.BytesBetween(AppliedOrRestored, upTo);

    /// <summary>Advances the commit index, and carries out the decisions up to it. Call <see cref="Issue"/> next.</summary>
    public void CommitTo(LogIndex index)
    {
        if (index <= CommitIndex)
        {
            return;
        }

        state.Require(index <= state.Log.LastIndex, $"entry {index} cannot be committed: it is beyond the end of the log");
        state.Narrator?.Commits(index);
        var decisions = state.Skips.Between(CommitIndex, index);
        for (var i = 0; i < decisions.Count; i++)
        {
            OnDecided(decisions[i]);
        }

        CommitIndex = index;
    }

    public void NoteLeaderCommit(LogIndex leaderCommit)
    {
        LeaderCommit = leaderCommit;
        IsLeaderCommitRecent = true;
    }

    public void LearnOutcomes(LogIndex upTo) => LastOutcome = LogIndex.Max(LastOutcome, LogIndex.Min(upTo, CommitIndex));

    /// <summary>Gives the state machine the last snapshot and the entries after it again, with all decisions that are committed.</summary>
    public void Rebuild(RebuildRequested wanted, LogCompactor snapshots)
    {
        // A snapshot from the leader is already on its way to the state machine.
        if (wanted.UpTo < ApplyBase)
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

    private void OnDecided(SkipDecision decision)
    {
        if (decision.Skipped > ApplyBase && decision.Skipped <= LastIssued)
        {
            // A digest changes nothing, so a skip does not wait for the members that are about to pass it. They may even have trimmed it.
            var isDigest = state.Log.HasEntry(decision.Skipped)
                ? state.Log[decision.Skipped].Payload is DigestEntry
                : decision.Entry.Error is null;
            state.Emit(EffectOf(decision) with { IsOfDigest = isDigest });
        }
    }

    /// <summary>Passes the entries up to <see cref="ApplyLimit"/> to the state machine (Raft paper, figure 2).</summary>
    /// <remarks>The state machine has its own thread. So <see cref="LastIssued"/> advances here, and lastApplied when it reports.</remarks>
    public void Issue(IProposers? proposers = null)
    {
        var end = ApplyLimit;
        var next = LastIssued.Next;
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
        // A server that has diverged takes a snapshot of entries that it has. Later ones already wait in its state machine.
        ApplyBase = snapshot.LastIncludedIndex;
        if (ApplyBase > LastIssued)
        {
            LastIssued = ApplyBase;
            state.Checks.OnReplaced();
        }

        state.Narrator?.CommitsSnapshot(ApplyBase);
        CommitIndex = LogIndex.Max(CommitIndex, ApplyBase);
        LastOutcome = LogIndex.Max(LastOutcome, ApplyBase);

        // The leader may have committed far more during the transfer, and the chunks do not say how much.
        IsLeaderCommitRecent = false;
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
        LearnOutcomes(upTo);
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
            state.Reject(read.Request, RejectionReason.NotCaughtUp, $"{state.Id} has applied only up to entry {LastApplied}");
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
        var requests = new IRequest?[entries.Length];
        for (var i = 0; i < entries.Length; i++)
        {
            var entry = state.Log[first + i];
            requests[i] = proposers?.RemoveRequest(entry);
            entries[i] = ToApply(entry);
            state.Checks.OnIssued(entry);
        }

        return new Apply(entries, requests) { LastDigest = state.Checks.LastDigest };
    }

    private LogEntry ToApply(LogEntry entry) => state.Skips.About(entry.Index) is { } decision && decision.At <= CommitIndex
        ? entry with { Payload = SkippedPayload.InPlaceOf(entry.Payload, EffectOf(decision)) }
        : entry;

    private static ApplySkip EffectOf(SkipDecision decision) => new(decision.Skipped, decision.Entry.Error);

    private readonly record struct ReadAtIndex(LogIndex Index, WaitingRead Read);
}
