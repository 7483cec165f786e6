using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Leader;

/// <summary>
/// Sends entries and heartbeats (Raft paper, section 5.3). A heartbeat checks the entry before nextIndex, so it also detects lost requests,
/// lost replies and restarted followers.
/// </summary>
/// <remarks>
/// Each entry goes to all followers at once. Serving only a quorum would make commits wait for one chosen follower, and slow down a
/// failover.
/// </remarks>
internal sealed class Replicator(ServerState state, ProgressTracker progress, LogCompactor keeper, SnapshotSender snapshots)
{
    private bool _isNoticeDue;

    /// <summary>Whether the next heartbeat is due at least as soon as a notice would be.</summary>
    private bool IsHeartbeatSooner => state.Options.HeartbeatInterval <= state.Options.CommitNoticeDelay;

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

    /// <summary>The followers take turns, so that none waits for all parts of another if their common link has become narrow.</summary>
    public void SendEntries()
    {
        var hasSent = true;
        while (hasSent)
        {
            hasSent = false;
            foreach (var peer in progress.Peers)
            {
                hasSent |= TrySendNext(peer);
            }
        }
    }

    public void SendEntries(Progress peer)
    {
        var hasSent = true;
        while (hasSent)
        {
            hasSent = TrySendNext(peer);
        }
    }

    /// <summary>Uses the conflict hint to back up by whole terms instead of single entries (Raft paper, section 5.3).</summary>
    public void OnAppendRejected(Progress peer, AppendEntriesReply reply)
    {
        // A follower that has matched before may be dropping entries as backpressure. Then the heartbeats must pace the attempts.
        var isBackingUp = peer.State == ProgressState.Probe;
        var upTo = LogIndex.Min(reply.ConflictIndex, reply.RejectedIndex.Previous);
        var formerNext = peer.NextIndex;
        peer.Probe(state.Log.LastIndexWithTermAtMost(reply.ConflictTerm, upTo) ?? LogIndex.Zero, progress.NextSequence());
        state.Narrator?.BacksUp(reply, formerNext, peer.NextIndex);
        SendEntries(peer);

        // If the probe is still due, its entry is too large for one.
        if (isBackingUp && MaySendNext(peer))
        {
            Send(peer, []);
        }
    }

    public void CancelInstalls(SnapshotMetadata snapshot)
    {
        foreach (var peer in progress.Peers.Where(peer => peer.Installing == snapshot))
        {
            peer.Probe(peer.NextIndex.Previous, progress.NextSequence());
            SendEntries(peer);
        }
    }

    /// <summary>
    /// Tells a follower how far it may apply: at once if its reads wait for that, and otherwise after a delay. Under load, the next
    /// AppendEntries says it anyway.
    /// </summary>
    public void SendNotice(Progress peer)
    {
        if (!NeedsNotice(peer))
        {
            return;
        }

        if (state.Options.CommitNoticeDelay == TimeSpan.Zero || peer.HasWaitingReads)
        {
            Send(peer, []);
        }
        else if (!_isNoticeDue && !IsHeartbeatSooner)
        {
            _isNoticeDue = true;
            state.Emit(new SetTimer(RaftTimer.CommitNotice, state.Options.CommitNoticeDelay));
        }
    }

    public void SendNotices()
    {
        foreach (var peer in progress.Peers)
        {
            SendNotice(peer);
        }
    }

    public void OnCommitNoticeTimer()
    {
        _isNoticeDue = false;
        foreach (var peer in progress.Peers.Where(NeedsNotice))
        {
            Send(peer, []);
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
        // The snapshot of a diverged server may have the difference, which must not spread.
        if (keeper.LastReadable is not { } snapshot || keeper.IsRecordPending || state.Health.HasDiverged)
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

    private bool IsBatchFull(Progress peer) =>
        state.Log.BytesBetween(peer.NextIndex.Previous, state.Log.LastIndex) >= state.Options.MaxBatchBytes;

    private bool NeedsNotice(Progress peer) =>
        (peer.IsIdle || peer.HasWaitingReads) && peer.SentApplied < AppliedFor(held: peer.NextIndex.Previous);

    /// <summary>
    /// How far a follower with the log up to an index may apply. If an entry is skipped, the result stays below that entry until the
    /// follower can also commit the SkipEntry.
    /// </summary>
    private LogIndex AppliedFor(LogIndex held)
    {
        // A transfer can outlast the entries after its snapshot. One of them may skip an entry that the follower has in its log.
        if (held < state.Log.LastIncludedIndex)
        {
            return LogIndex.Zero;
        }

        var committed = LogIndex.Min(state.Commits.CommitIndex, held);
        return state.Skips.LastToApply(LogIndex.Min(state.Machine.LeaderApplied, committed), known: committed);
    }

    private bool MaySendNext(Progress peer) =>
        peer.NextIndex <= state.Log.LastIndex
        && peer.NextIndex > state.Log.LastIncludedIndex
        && peer.MaySendEntries(state.Options.MaxInFlight, IsBatchFull(peer));

    /// <summary>Sends the next batch or part, and returns whether it did. A follower that needs a snapshot gets that instead.</summary>
    private bool TrySendNext(Progress peer)
    {
        if (peer.State != ProgressState.Snapshot && NeedsSnapshot(peer))
        {
            snapshots.Begin(peer);
        }

        if (!MaySendNext(peer))
        {
            return false;
        }

        var next = state.Log[peer.NextIndex];
        var partBytes = FittingLink(peer, state.Options.MaxPartBytes);
        var isLarge = peer.NextOffset > 0 || EntryPart.DataOf(next).Length > partBytes;
        if (!isLarge || peer.Contact.LatestFormat is > 0 and < ClusterFormat.Parts)
        {
            SendBatch(peer, state.Log.Batch(peer.NextIndex, state.Options.MaxBatchEntries, FittingLink(peer, state.Options.MaxBatchBytes)));
            return true;
        }

        // A probe may be rejected, so it must not fill the link. A heartbeat serves as the probe.
        if (peer is not { State: ProgressState.Replicate, ReadsParts: true })
        {
            return false;
        }

        SendPart(peer, EntryPart.Of(next, peer.NextOffset, partBytes));
        return true;
    }

    private static int FittingLink(Progress peer, int maxBytes) =>
        peer.ReadsParts ? (int)Math.Clamp(peer.Link.RequestBytes, 1, maxBytes) : maxBytes;

    private void SendBatch(Progress peer, IReadOnlyList<LogEntry> entries)
    {
        var bytes = state.Log.BytesBetween(peer.NextIndex.Previous, entries[^1].Index);
        Send(peer, entries);
        AskForReceiptIfDue(peer, entries[^1].Index, bytes);
    }

    /// <summary>Sends a part. The follower answers the last one like a whole entry, and the others like heartbeats.</summary>
    private void SendPart(Progress peer, EntryPart part)
    {
        if (!part.IsLast)
        {
            peer.SentPart(part, state.Now);
        }

        Send(peer, [], part);
        if (part.IsLast)
        {
            AskForReceiptIfDue(peer, part.Entry.Index, part.Data.Length);
        }
    }

    private void AskForReceiptIfDue(Progress peer, LogIndex last, long bytes)
    {
        if (peer is not { ReadsParts: true, State: ProgressState.Replicate })
        {
            return;
        }

        peer.Link.OnEntriesSent(last, bytes, state.Now);
        if (peer.Link.AwaitsReceiptForLast)
        {
            Send(peer, []);
        }
    }

    private void Send(Progress peer, IReadOnlyList<LogEntry> entries, EntryPart? part = null)
    {
        var previous = peer.Installing?.LastIncludedIndex ?? LogIndex.Max(peer.NextIndex.Previous, state.Log.LastIncludedIndex);
        var term = peer.Installing?.LastIncludedTerm ?? state.Log.TermAt(previous);
        var count = part is { IsLast: true } ? 1 : entries.Count;
        var last = previous + count;
        var commit = state.Commits.CommitIndex;
        var applied = AppliedFor(held: previous + entries.Count);
        var digest = state.Digests.LastUpTo(commit);
        var isProbe = peer.State == ProgressState.Probe;
        var isOrdered = isProbe && state.Configuration.Format >= ClusterFormat.Digests;
        state.Post(new AppendEntries(state.Id, peer.Id, state.CurrentTerm, previous, term, entries, commit, progress.Sequence)
        {
            Initial = previous == LogIndex.Zero ? state.Configurations.At(LogIndex.Zero) : null,
            Part = part,
            Position = count == 0 ? peer.Link.Position : 0,
            LeaderApplied = applied,
            LeaderDurable = state.Writes.DurableIndex,
            PrevLogHash = isProbe ? state.Log.HashAt(previous, isOrdered) : 0,
            IsHashOrdered = isOrdered,
            LaterDigest = digest.At > previous + entries.Count ? digest : default,
        });
        if (peer.Installing is null)
        {
            peer.Sent(count, state.Log.BytesBetween(previous, last), applied, state.Now);
        }
    }
}
