using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Leader;

/// <summary>Sends snapshots to followers that need discarded entries (Raft paper, section 7).</summary>
internal sealed class SnapshotSender(ServerState state, LogCompactor keeper, ProgressTracker progress)
{
    public void Begin(Progress peer)
    {
        BeginInstall(peer, keeper.LastReadable!);
        SendChunks(peer);
    }

    public void Resend(Progress peer)
    {
        if (peer.Install is { } install && state.Now - install.LastProgress >= state.Options.ElectionTimeoutMin)
        {
            if (!progress.IsResponsive(peer) || peer.Transfer is { IsOutdated: true, IsAdvancing: false })
            {
                // After a long outage, the follower would need the newest snapshot anyway. One that is only slow must reply first, or
                // each switch would add a window of chunks to those that wait for its disk.
                BeginWithNewest(peer);
            }

            peer.Install.Resend(state.Options.SnapshotChunkBytes, state.Now);
            SendChunks(peer);
        }
    }

    public void OnStored(Progress peer, long nextOffset)
    {
        peer.Install!.Stored(nextOffset, state.Now);
        peer.Transfer?.OnStored(nextOffset);

        // If the follower has to start over, switch to the newest snapshot: our copy of the older one may be damaged.
        BeginWithNewest(peer);
        SendChunks(peer);
    }

    /// <summary>Ends a linked transfer once the follower is close enough for the entries that compaction always keeps.</summary>
    public void OnMatch(Progress peer)
    {
        if (peer is not { Transfer: { } transfer, Install: null })
        {
            return;
        }

        transfer.OnMatch(peer.MatchIndex);
        if (state.Commits.CommitIndex - peer.MatchIndex <= state.Options.SnapshotCatchUpEntries)
        {
            peer.Transfer = null;
        }
    }

    public SnapshotInstall NewInstall(SnapshotMetadata snapshot) =>
        new(snapshot, state.NewWindow((long)state.Options.MinSnapshotChunksInFlight * state.Options.SnapshotChunkBytes), state.Now);

    private void BeginInstall(Progress peer, SnapshotMetadata snapshot)
    {
        peer.Resync = null;
        peer.BeginInstall(NewInstall(snapshot));
        peer.Transfer = snapshot.LinkedBytes > 0 ? new LinkedTransfer(state, snapshot, progress.IsResponsive(peer)) : null;
    }

    private void BeginWithNewest(Progress peer)
    {
        var losesNothing = peer.Install!.StoredBytes == 0 || peer.Transfer is { IsOutdated: true };
        if (losesNothing && keeper.LastReadable is { } newest && newest != peer.Installing && !keeper.IsRecordPending)
        {
            BeginInstall(peer, newest);
        }
    }

    private void SendChunks(Progress peer) => SendChunks(peer, peer.Install!);

    public void SendChunks(Progress peer, SnapshotInstall install)
    {
        var snapshot = install.Snapshot;
        var answers = state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMax;
        var window = answers ? install.WindowBytes : state.Options.SnapshotChunkBytes;
        while (install.SentBytes < snapshot.SizeBytes && install.SentBytes - install.StoredBytes < window)
        {
            var length = (int)Math.Min(state.Options.SnapshotChunkBytes, snapshot.SizeBytes - install.SentBytes);
            state.Emit(new SendSnapshotChunk(peer.Id, snapshot, install.SentBytes, length, state.CurrentTerm, progress.Sequence));
            install.SentChunk(length, state.Now);
        }
    }
}
