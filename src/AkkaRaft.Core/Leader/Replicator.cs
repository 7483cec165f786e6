using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Leader;

/// <summary>
/// Sends entries and heartbeats (Raft paper, section 5.3). A heartbeat checks the entry before nextIndex, so it also detects lost requests,
/// lost replies and restarted followers.
/// </summary>
internal sealed class Replicator(ServerState state, ProgressTracker progress, SnapshotKeeper keeper, SnapshotSender snapshots)
{
    private bool _isNoticeDue;

    /// <summary>Whether the next heartbeat carries the commit index at least as soon as a notice would.</summary>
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
        else if (!_isNoticeDue && !IsHeartbeatSooner && LacksCommit(peer))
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

    public void OnApplied()
    {
        foreach (var peer in progress.Peers)
        {
            if (peer.Contact.HasOtherCode)
            {
                SendCommitIfIdle(peer);
            }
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

    private bool LacksCommit(Progress peer) =>
        peer.IsIdle && peer.SentCommit < LogIndex.Min(CommitFor(peer, peer.MatchIndex), peer.MatchIndex);

    /// <summary>
    /// The commit index that a follower can use. If an entry is skipped, the index stays below that entry until the follower also has the
    /// SkipEntry. Otherwise the follower would apply the skipped entry.
    /// </summary>
    private LogIndex CommitFor(Progress peer, LogIndex held)
    {
        // A follower with other code would wait for the leader's state machine anyway, and then need a second notice.
        var committed = state.Commits.CommitIndex;
        var wanted = peer.Contact.HasOtherCode ? LogIndex.Min(committed, state.Machine.EverApplied) : committed;
        return state.Rules.LastToApply(state.Skips, wanted, held);
    }

    private void Send(Progress peer, IReadOnlyList<LogEntry> entries)
    {
        var previous = peer.Installing?.LastIncludedIndex ?? LogIndex.Max(peer.NextIndex.Previous, state.Log.LastIncludedIndex);
        var term = peer.Installing?.LastIncludedTerm ?? state.Log.TermAt(previous);
        var last = previous + entries.Count;
        var commit = CommitFor(peer, last);

        // A follower that can tell our code from its own holds itself back. It needs the full index for the decisions.
        var announced = state.Machine.Profile.Code == 0 ? commit : state.Rules.LastToApply(state.Skips, state.Commits.CommitIndex, last);
        state.Post(new AppendEntries(state.Id, peer.Id, state.CurrentTerm, previous, term, entries, announced, progress.Sequence)
        {
            Initial = previous == LogIndex.Zero ? state.Configurations.At(LogIndex.Zero) : null,
            LeaderCode = state.Machine.Profile.Code,
            LeaderApplied = state.Machine.EverApplied,
        });
        if (peer.Installing is null)
        {
            peer.Sent(entries.Count, state.Log.BytesBetween(previous, last), commit);
        }
    }
}
