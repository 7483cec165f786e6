using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Leader;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Decisions;

/// <summary>Sends the leader's state to followers that have diverged. They keep getting entries, because the quorum may need them.</summary>
/// <remarks>
/// A follower that cannot reproduce what this leader has applied itself runs other code, and would only diverge again. So it waits for an
/// operator. But after a change of the code, no server can reproduce the past, and the leader has it only from its snapshot.
/// </remarks>
internal sealed class Resyncs(ServerState state, LogCompactor keeper, ProgressTracker progress, SnapshotSender sender)
{
    /// <summary>The entries up to here give this leader's state only by a snapshot, or by an operator's word.</summary>
    private LogIndex VouchedUpTo => LogIndex.Max(state.Commits.ApplyBase, state.Machine.Summary.LastAccepted);

    /// <summary>Begins, repeats and ends transfers. Call this with each round of heartbeats.</summary>
    public void Review()
    {
        foreach (var peer in progress.Peers)
        {
            if (FailedAt(peer) is not { } failedAt)
            {
                peer.Resync = null;
            }
            else if (peer.Resync is not { } resync || resync.Snapshot.LastIncludedIndex < failedAt)
            {
                Begin(peer, failedAt);
            }
            else if (state.Now - resync.LastProgress >= state.Options.ElectionTimeoutMin)
            {
                Resend(peer, resync, failedAt);
            }
        }
    }

    public void OnReply(Progress peer, InstallSnapshotReply reply)
    {
        if (peer.Resync is not { } resync || resync.Snapshot.LastIncludedIndex != reply.SnapshotIndex)
        {
            return;
        }

        if (reply.Installed)
        {
            peer.Resync = null;
            state.Reports.Forget(peer.Id);
            return;
        }

        resync.Stored(reply.NextOffset, state.Now);
        sender.SendChunks(peer, resync);
    }

    /// <summary>Returns the entry at which a follower has halted, if it may have this leader's state; otherwise null.</summary>
    private LogIndex? FailedAt(Progress peer)
    {
        var isSound = state.Failures.Current is null && state.Machine.IsCurrent && state.Machine.Profile.TakesSnapshots;
        if (!isSound || peer.Install is not null || !progress.IsResponsive(peer))
        {
            return null;
        }

        return state.Reports.Of(peer.Id) is { Divergence: { } divergence } report && divergence.Doubted <= VouchedUpTo
            && report.FailedAt <= state.Machine.UpTo
            ? report.FailedAt
            : null;
    }

    private void Begin(Progress peer, LogIndex failedAt)
    {
        peer.Resync = null;
        if (keeper.LastReadable is { } snapshot && snapshot.LastIncludedIndex >= failedAt && !keeper.IsRecordPending)
        {
            peer.Resync = sender.NewInstall(snapshot);
            sender.SendChunks(peer, peer.Resync);
        }
        else
        {
            keeper.OnNeeded();
        }
    }

    private void Resend(Progress peer, SnapshotInstall resync, LogIndex failedAt)
    {
        // The follower has nothing to lose, and our copy of the snapshot may be damaged.
        if (resync.StoredBytes == 0 && resync.Snapshot != keeper.LastReadable)
        {
            Begin(peer, failedAt);
            return;
        }

        resync.Resend(state.Options.SnapshotChunkBytes, state.Now);
        sender.SendChunks(peer, resync);
    }
}
