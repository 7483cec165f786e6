using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Leader;

/// <summary>Limits a leader's pending proposals, and matches committed entries to their requests.</summary>
internal sealed class ProposalTracker(ServerState state, ProgressTracker progress) : IProposers
{
    private readonly Queue<WaitingRequest> _requests = new();
    private long _uncommittedBytes;

    public LogIndex FirstOwnIndex { get; } = state.Log.LastIndex.Next;

    /// <summary>Whether an entry of this term is committed. If not, the commit index may be stale (dissertation, section 6.4).</summary>
    public bool HasCommittedInItsTerm => state.Commits.CommitIndex >= FirstOwnIndex;

    public List<LogEntry> EntriesOf(Propose propose)
    {
        List<LogEntry> entries = new(propose.Proposals.Count);
        var unappliedBytes = state.Commits.UnappliedBytes(state.Log.LastIndex);
        var receiver = progress.WithFullTransfer();
        foreach (var proposal in propose.Proposals)
        {
            if (proposal.Payload.SizeBytes > state.Options.MaxCommandBytes)
            {
                state.Reject(proposal.Request, RejectionReason.TooLarge);
                continue;
            }

            if (state.Writes.DiskIsFull)
            {
                state.Reject(proposal.Request, RejectionReason.DiskFull);
                continue;
            }

            // A diverged state would give the client a wrong result. Other entries are still needed, for example to skip the digest.
            if (state.Health.HasDiverged && proposal.Payload is Command or SessionCommand)
            {
                state.Health.Refuse(proposal.Request);
                continue;
            }

            // An operator may have to log in to remove the members that will never come.
            if (proposal is { Payload: Command or SessionCommand, IsLogin: false } && state.Configuration.WhyTooFewVoters is { } tooFew)
            {
                state.Reject(proposal.Request, RejectionReason.LeaderNotReady, $"it {tooFew}");
                continue;
            }

            // Other entries are small, and an operator needs one to remove that follower.
            if (receiver is not null && proposal.Payload is Command or SessionCommand)
            {
                var detail = $"it keeps its log until {receiver.Id} has its snapshot. Try again, or raise akka-raft.max-transfer-log";
                state.Reject(proposal.Request, RejectionReason.Overloaded, detail);
                continue;
            }

            var entry = NextEntry(proposal.Payload, entries);
            if (!Fits(entry, unappliedBytes))
            {
                state.Reject(proposal.Request, RejectionReason.Overloaded);
                continue;
            }

            entries.Add(entry);
            unappliedBytes += entry.SizeBytes;
            Track(entry, proposal.Request);
        }

        return entries;
    }

    /// <summary>
    /// Returns as many of the leader's own entries as fit. The limit on a command's size is not meant for them: the decision about a failed
    /// command may be larger, and nothing can go on without it.
    /// </summary>
    public List<LogEntry> OwnEntries(EntryPayload payload, int count)
    {
        List<LogEntry> entries = [];
        var unappliedBytes = state.Commits.UnappliedBytes(state.Log.LastIndex);
        while (entries.Count < count && !state.Writes.DiskIsFull && NextEntry(payload, entries) is var entry && Fits(entry, unappliedBytes))
        {
            entries.Add(entry);
            unappliedBytes += entry.SizeBytes;
            Track(entry, request: null);
        }

        return entries;
    }

    public void Track(LogEntry entry, IRequest? request)
    {
        _uncommittedBytes += entry.SizeBytes;
        if (request is { } waiting)
        {
            _requests.Enqueue(new WaitingRequest(entry.Index, waiting));
        }
    }

    public IRequest? RemoveRequest(LogEntry entry)
    {
        if (entry.Index > FirstOwnIndex)
        {
            _uncommittedBytes -= entry.SizeBytes;
        }

        return _requests.TryPeek(out var waiting) && waiting.Index == entry.Index ? _requests.Dequeue().Request : null;
    }

    public void Abandon()
    {
        while (_requests.TryDequeue(out var waiting))
        {
            state.ReportIndeterminate(waiting.Request);
        }
    }

    private LogEntry NextEntry(EntryPayload payload, List<LogEntry> batch) =>
        new(state.Log.LastIndex + (batch.Count + 1), state.CurrentTerm, payload);

    /// <summary>Whether an entry is within the limits.</summary>
    /// <remarks>A decision always fits, because the entries that fill the log are waiting for it.</remarks>
    private bool Fits(LogEntry entry, long unappliedBytes) =>
        entry.Payload is SkipEntry || (HasRoomFor(entry) && StateMachineKeepsUp(entry, unappliedBytes));

    /// <summary>Checks the limits on uncommitted entries. Ignores entries from earlier terms, which may already be committed.</summary>
    private bool HasRoomFor(LogEntry entry) =>
        entry.Index - LogIndex.Max(state.Commits.CommitIndex, FirstOwnIndex.Previous) <= state.Options.MaxUncommittedEntries
        && _uncommittedBytes + entry.SizeBytes <= state.Options.MaxUncommittedBytes;

    private bool StateMachineKeepsUp(LogEntry entry, long unappliedBytes) =>
        entry.Index - state.Commits.AppliedOrRestored <= state.Options.MaxUnappliedEntries
        && unappliedBytes + entry.SizeBytes <= state.Options.MaxUnappliedBytes;

    private readonly record struct WaitingRequest(LogIndex Index, IRequest Request);
}
