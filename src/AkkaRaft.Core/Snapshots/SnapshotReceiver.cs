namespace AkkaRaft.Core.Snapshots;

/// <summary>Receives and installs a snapshot from the leader (Raft paper, section 7 and figure 13).</summary>
internal sealed class SnapshotReceiver(ServerState state, SnapshotKeeper keeper)
{
    private IncomingSnapshot? _incoming;

    public void OnInstallSnapshot(InstallSnapshot request)
    {
        var index = request.Snapshot.LastIncludedIndex;
        if (state.Log.Holds(index, request.Snapshot.LastIncludedTerm) || index <= state.Commits.CommitIndex)
        {
            // The next AppendEntries commits the entries: only the leader knows whether a later entry skips one of them.
            _incoming = _incoming?.Snapshot.LastIncludedIndex <= LogIndex.Max(index, state.Commits.CommitIndex) ? null : _incoming;
            ReplyInstalled(request.From, index, request.HeartbeatSequence);
            return;
        }

        if (_incoming is null || _incoming.Snapshot != request.Snapshot || _incoming.History != state.History)
        {
            _incoming = new IncomingSnapshot(request.Snapshot, state.History);
        }

        _incoming.Asked = (state.Term.CurrentTerm, request.HeartbeatSequence);
        if (request.Offset == _incoming.Accepted
            && request.Data.Length > 0
            && request.Offset + request.Data.Length <= request.Snapshot.SizeBytes
            && !state.Writes.DiskIsFull)
        {
            _incoming.Accepted += request.Data.Length;
            state.Step.Emit(new StoreSnapshotChunk(request.Snapshot, request.Offset, request.Data));
        }
        else
        {
            ReplyStored(_incoming);
        }
    }

    public void OnChunkStored(SnapshotChunkStored stored)
    {
        if (_incoming is not { } incoming || incoming.Snapshot != stored.Snapshot || stored.UpTo > incoming.Accepted)
        {
            return;
        }

        incoming.Stored = stored.UpTo;
        ReplyStored(incoming);
    }

    public void OnFailed(SnapshotMetadata snapshot)
    {
        if (_incoming?.Snapshot == snapshot)
        {
            _incoming = new IncomingSnapshot(snapshot, _incoming.History) { Asked = _incoming.Asked };
            ReplyStored(_incoming);
        }
    }

    public void OnReceived(SnapshotMetadata snapshot, ISnapshotUsers users)
    {
        var received = _incoming?.Snapshot == snapshot ? _incoming : null;
        _incoming = received is null ? _incoming : null;
        if (state.IsNew && received?.History != state.History)
        {
            CoverageMark.Hit("FormationTests.A_server_without_data_that_has_left_a_history_does_not_install_its_snapshot");
            keeper.Compact(users);
            return;
        }

        var index = snapshot.LastIncludedIndex;
        if (state.Rules.IsSuperseded(index, state.Commits.CommitIndex) || state.Term.Role == RaftRole.Leader)
        {
            CoverageMark.Hit(
                "ReceivedSnapshotTests.A_snapshot_of_what_is_committed_already_is_answered_at_once_and_never_takes_the_state_back");
            keeper.Compact(users);
            return;
        }

        ReplaceLog(snapshot, users);
        state.Commits.CommitSnapshot(snapshot);
        if (state.Term.Leader is { } leader && received?.Asked.Term == state.Term.CurrentTerm)
        {
            ReplyInstalled(leader, index, received.Asked.Sequence);
        }
    }

    private void ReplaceLog(SnapshotMetadata snapshot, ISnapshotUsers users)
    {
        var index = snapshot.LastIncludedIndex;
        var keepsWhatFollows = state.Log.Holds(index, snapshot.LastIncludedTerm);
        if (keepsWhatFollows)
        {
            state.Log.TrimTo(index);
            state.Skips.TrimTo(index);
        }
        else
        {
            state.Log.Reset(index, snapshot.LastIncludedTerm);
            state.Skips.CutFrom(LogIndex.Zero);
            state.Writes.ReplaceLog(state.Commits.CommitIndex, state.Log.LastIndex);
        }

        state.Configurations.Reset(index, snapshot.Configuration, keepsWhatFollows);
        keeper.Record(snapshot, installed: !keepsWhatFollows, users);
    }

    private void ReplyInstalled(ServerId leader, LogIndex index, long sequence) => state.Outbox.Post(
        new InstallSnapshotReply(state.Id, leader, state.Term.CurrentTerm, index, 0, Installed: true, sequence),
        state.Writes.SequenceThatWrites(index));

    /// <summary>Reports progress only to the leader that sent the chunks.</summary>
    private void ReplyStored(IncomingSnapshot incoming)
    {
        if (state.Term is { Leader: { } leader, Role: RaftRole.Follower }
            && state.Rules.MayReportSnapshot(incoming.Asked.Term, state.Term.CurrentTerm))
        {
            state.Outbox.Post(new InstallSnapshotReply(
                state.Id,
                leader,
                state.Term.CurrentTerm,
                incoming.Snapshot.LastIncludedIndex,
                incoming.Stored,
                Installed: false,
                incoming.Asked.Sequence));
        }
    }

    private sealed class IncomingSnapshot(SnapshotMetadata snapshot, long history)
    {
        public SnapshotMetadata Snapshot { get; } = snapshot;

        public long History { get; } = history;

        public long Accepted { get; set; }

        public long Stored { get; set; }

        public (Term Term, long Sequence) Asked { get; set; }
    }
}
