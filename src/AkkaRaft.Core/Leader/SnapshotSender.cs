using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Snapshots;

namespace AkkaRaft.Core.Leader;

/// <summary>Sends snapshots to followers that need discarded entries (Raft paper, section 7).</summary>
internal sealed class SnapshotSender(ServerState state, SnapshotKeeper keeper, ProgressTracker progress)
{
    public void Begin(Progress peer)
    {
        peer.BeginInstall(keeper.LastReadable!, state.Now);
        SendChunks(peer);
    }

    public void Resend(Progress peer)
    {
        if (peer.Install is { } install && state.Now - install.LastProgress >= state.Options.ElectionTimeoutMin)
        {
            if (!progress.IsResponsive(peer))
            {
                // After a long outage, the follower would need the newest snapshot anyway.
                BeginWithNewest(peer);
            }

            peer.Install.Resend(state.Options.SnapshotChunkBytes, state.Now);
            SendChunks(peer);
        }
    }

    public void OnStored(Progress peer, long nextOffset)
    {
        peer.Install!.Stored(nextOffset, state.Now);

        // If the follower has to start over, switch to the newest snapshot: our copy of the older one may be damaged.
        BeginWithNewest(peer);
        SendChunks(peer);
    }

    private void BeginWithNewest(Progress peer)
    {
        if (peer.Install!.StoredBytes == 0 && keeper.LastReadable is { } newest && newest != peer.Installing && !keeper.IsRecordPending)
        {
            peer.BeginInstall(newest, state.Now);
        }
    }

    private void SendChunks(Progress peer)
    {
        var install = peer.Install!;
        var snapshot = install.Snapshot;
        var answers = state.Now - peer.Contact.Last < state.Options.ElectionTimeoutMax;
        var window = (long)(answers ? state.Options.MaxSnapshotChunksInFlight : 1) * state.Options.SnapshotChunkBytes;
        while (install.SentBytes < snapshot.SizeBytes && install.SentBytes - install.StoredBytes < window)
        {
            var length = (int)Math.Min(state.Options.SnapshotChunkBytes, snapshot.SizeBytes - install.SentBytes);
            state.Emit(new SendSnapshotChunk(peer.Id, snapshot, install.SentBytes, length, state.CurrentTerm, progress.Sequence));
            install.SentChunk(length);
        }
    }
}
