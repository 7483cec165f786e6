using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Snapshots;

/// <summary>Receives and installs a snapshot from the leader (Raft paper, section 7 and figure 13).</summary>
internal sealed class SnapshotReceiver(ServerState state, LogCompactor keeper)
{
    private IncomingSnapshot? _incoming;

    /// <summary>The last entry of the snapshot in transit, or 0.</summary>
    public LogIndex IncomingIndex => _incoming?.Snapshot.LastIncludedIndex ?? LogIndex.Zero;

    public long StoredBytes => _incoming?.Stored ?? 0;

    public void OnInstallSnapshot(InstallSnapshot request)
    {
        var index = request.Snapshot.LastIncludedIndex;
        var hasEntries = state.Log.Holds(index, request.Snapshot.LastIncludedTerm) || index <= state.Commits.CommitIndex;
        if (hasEntries && !ReplacesDivergedState(index))
        {
            // This server already has the entries that the snapshot covers. Leave it to the next AppendEntries to commit them, because only
            // the leader knows whether a later SkipEntry skips one of them.
            if (_incoming?.Snapshot.LastIncludedIndex <= LogIndex.Max(index, state.Commits.CommitIndex))
            {
                _incoming = null;
            }

            ReplyInstalled(request.From, index, request.HeartbeatSequence);
            return;
        }

        if (_incoming is null || _incoming.Snapshot != request.Snapshot || _incoming.History != state.History.Id)
        {
            // This server has no data, and has left the snapshot's history during the transfer.
            _incoming = new IncomingSnapshot(request.Snapshot, state.History.Id);
        }

        _incoming.Asked = new LastRequest(state.CurrentTerm, request.HeartbeatSequence);
        if (request.Offset == _incoming.Accepted
            && request.Data.Length > 0
            && request.Offset + request.Data.Length <= request.Snapshot.SizeBytes
            && !state.Writes.DiskIsFull)
        {
            _incoming.Accepted += request.Data.Length;
            state.Emit(new StoreSnapshotChunk(request.Snapshot, request.Offset, request.Data));
            return;
        }

        // A reply of 0 bytes makes the leader switch to its newest snapshot. On a slow disk, those chunks would wait for the old ones,
        // and cause the next switch. So wait for the first chunk to be stored, and reply then.
        var isStoringFirstChunk = _incoming is { Accepted: > 0, Stored: 0 };
        if (!isStoringFirstChunk)
        {
            ReplyStored(_incoming);
        }
    }

    public void OnChunkStored(SnapshotChunkStored stored)
    {
        if (_incoming is { } incoming && incoming.Snapshot == stored.Snapshot && stored.UpTo <= incoming.Accepted)
        {
            incoming.Stored = stored.UpTo;
            ReplyStored(incoming);
        }
    }

    public void OnFailed(SnapshotMetadata snapshot)
    {
        if (_incoming?.Snapshot == snapshot)
        {
            _incoming = new IncomingSnapshot(snapshot, _incoming.History) { Asked = _incoming.Asked };
            ReplyStored(_incoming);
        }
    }

    public void OnReceived(SnapshotMetadata snapshot)
    {
        var received = _incoming?.Snapshot == snapshot ? _incoming : null;
        if (received is not null)
        {
            _incoming = null;
        }

        if (state.History.IsNew && received?.History != state.History.Id)
        {
            keeper.Compact();
            return;
        }

        var index = snapshot.LastIncludedIndex;
        if ((index <= state.Commits.CommitIndex && !ReplacesDivergedState(index)) || state.Term.Role == RaftRole.Leader)
        {
            // Installing the snapshot would take the state back.
            keeper.Compact();
            return;
        }

        ReplaceLog(snapshot);
        state.Commits.CommitSnapshot(snapshot);
        if (state.Term.Leader is { } leader && received?.Asked.Term == state.CurrentTerm)
        {
            ReplyInstalled(leader, index, received.Asked.Sequence);
        }
    }

    private bool ReplacesDivergedState(LogIndex index) => state.DivergedAt is { } halt && index >= halt;

    private void ReplaceLog(SnapshotMetadata snapshot)
    {
        var index = snapshot.LastIncludedIndex;
        var keepsWhatFollows = state.Log.Holds(index, snapshot.LastIncludedTerm);
        if (keepsWhatFollows)
        {
            state.Log.TrimTo(index);
            state.Skips.TrimTo(index);
            state.Digests.TrimTo(index);
        }
        else
        {
            state.Narrator?.DiscardsLog(snapshot);
            state.Log.Reset(index, snapshot.LastIncludedTerm);
            state.Skips.CutFrom(LogIndex.Zero);
            state.Digests.CutFrom(LogIndex.Zero);
            state.Writes.ReplaceLog(state.Commits.CommitIndex, state.Log.LastIndex);
        }

        state.Configurations.Reset(index, snapshot.Configuration, keepsWhatFollows);
        keeper.Record(snapshot, installed: !keepsWhatFollows);
    }

    private void ReplyInstalled(ServerId leader, LogIndex index, long sequence) =>
        state.Post(new InstallSnapshotReply(state.Id, leader, state.CurrentTerm, index, 0, Installed: true, sequence), index);

    private void ReplyStored(IncomingSnapshot incoming)
    {
        // The reply echoes a heartbeat sequence, which means nothing to the leader of a later term.
        if (state.Term is { Leader: { } leader, Role: RaftRole.Follower } && incoming.Asked.Term == state.CurrentTerm)
        {
            var index = incoming.Snapshot.LastIncludedIndex;
            var sequence = incoming.Asked.Sequence;
            state.Post(new InstallSnapshotReply(state.Id, leader, state.CurrentTerm, index, incoming.Stored, Installed: false, sequence));
        }
    }

    private readonly record struct LastRequest(Term Term, long Sequence);

    /// <summary>A snapshot in transit. <c>Accepted</c> bytes have arrived, and <c>Stored</c> of them are written.</summary>
    private sealed class IncomingSnapshot(SnapshotMetadata snapshot, long history)
    {
        public SnapshotMetadata Snapshot { get; } = snapshot;

        public long History { get; } = history;

        public long Accepted { get; set; }

        public long Stored { get; set; }

        public LastRequest Asked { get; set; }
    }
}
