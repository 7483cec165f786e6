namespace AkkaRaft.Core.Snapshots;

/// <summary>Sends snapshots to followers that need discarded entries (Raft paper, section 7).</summary>
internal sealed class SnapshotSender(
    ServerState state, SnapshotKeeper keeper, ProgressTracker progress, HeartbeatSequence sequence) : ISnapshotUsers
{
    public IEnumerable<SnapshotMetadata> Installing => progress.Peers.Select(peer => peer.Installing).OfType<SnapshotMetadata>();

    /// <summary>
    /// Retains the entries that a follower needs after its install, unless it stops responding or the log grows too long.
    /// </summary>
    public LogIndex FirstIndexNeeded
    {
        get
        {
            var first = state.Log.LastIndex;
            foreach (var peer in progress.Peers)
            {
                if (peer.Installing is { } installing
                    && progress.IsResponsive(peer)
                    && !HasGrownSince(installing.LastIncludedIndex, snapshots: 4))
                {
                    first = LogIndex.Min(first, installing.LastIncludedIndex);
                }
            }

            return first;
        }
    }

    /// <summary>True if the follower's next entry was discarded, or if the snapshot is cheaper to send than the entries.</summary>
    public bool Needs(Progress peer)
    {
        if (keeper.LastReadable is not { } snapshot || keeper.IsRecordPending)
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
                CoverageMark.Hit("InstallTests.A_follower_gets_the_newer_snapshot_taken_during_its_absence");
                BeginWithNewest(peer);
            }

            peer.Install.Resend(state.Options.SnapshotChunkBytes, state.Now);
            SendChunks(peer);
        }
    }

    public void OnStored(Progress peer, long nextOffset)
    {
        peer.Install!.Stored(nextOffset, state.Now);

        // The previous snapshot may be damaged on this server's disk.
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
            state.Step.Emit(
                new SendSnapshotChunk(peer.Id, snapshot, install.SentBytes, length, state.Term.CurrentTerm, sequence.Current));
            install.SentChunk(length);
        }
    }

    private bool HasGrownSince(LogIndex index, int snapshots) =>
        (state.Options.SnapshotEntries > 0 && state.Log.LastIndex - index >= snapshots * state.Options.SnapshotEntries)
        || (state.Options.SnapshotBytes > 0
            && state.Log.BytesBetween(index, state.Log.LastIndex) >= snapshots * state.Options.SnapshotBytes);
}
