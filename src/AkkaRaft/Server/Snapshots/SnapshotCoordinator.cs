using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;

namespace AkkaRaft.Server;

/// <summary>Connects the protocol to the actors that capture, write and read snapshots.</summary>
internal sealed class SnapshotCoordinator
{
    private readonly ServerContext _server;
    private readonly PeerTransport _peers;
    private readonly IActorRef _stateMachine;
    private readonly IReplica? _replica;
    private readonly bool _hasRowsOnDisk;

    /// <summary>The snapshot that is being written. The writing thread sets it.</summary>
    private volatile DurableFile? _writing;
    private long _failedChunks;
    private bool _isUnsupported;
    private TimeSpan _capturedAt;

    /// <summary>The latest snapshot at the time when the server last began to take one.</summary>
    private SnapshotMetadata? _latestAtCapture;

    /// <summary>The damage that a transfer has found in the rows on disk, or null.</summary>
    private string? _damage;

    public SnapshotCoordinator(
        IActorContext context, ServerSetup setup, ServerContext server, PeerTransport peers, IActorRef stateMachine)
    {
        _server = server;
        _peers = peers;
        _stateMachine = stateMachine;
        _replica = setup.Replica;
        Refused = new RefusedSnapshots(server);
        _hasRowsOnDisk = setup.Settings.StorageEngine is not null;
        if (setup.Settings.SnapshotDirectory.Length > 0)
        {
            var props = SnapshotStoreActor.PropsOf(setup.Settings, setup.Background, file => _writing = file);
            StoreActor = context.ActorOf(props, "snapshots");
        }
    }

    /// <summary>The number of unanswered requests.</summary>
    public int Work { get; private set; }

    public IActorRef? StoreActor { get; }

    public RefusedSnapshots Refused { get; }

    public bool TakesSnapshots => StoreActor is not null && !_isUnsupported;

    public long Failures { get; private set; }

    public long? WrittenBytes => _writing?.SizeBytes;

    /// <summary>Whether the server could take a snapshot that covers this index, but has none.</summary>
    public bool Lacks(LogIndex index) => TakesSnapshots && _server.SnapshotIndex < index;

    public void Capture(TakeSnapshot take)
    {
        _capturedAt = _server.Now;
        _latestAtCapture = _server.Protocol.Snapshot;
        Ask(_stateMachine, new CaptureState(take.AtLeast, StoreActor!));
    }

    public void ReadChunk(SendSnapshotChunk chunk)
    {
        // The groups of a region take turns.
        if (_replica?.MaySend(chunk) ?? true)
        {
            Ask(StoreActor!, chunk);
        }
    }

    public void Store(StoreSnapshotChunk chunk)
    {
        if (StoreActor is null)
        {
            Ask(_server.Self, new SnapshotNotStored(chunk.Snapshot, "akka-raft.snapshot-directory is not set"));
        }
        else if (chunk.Snapshot.LinkedBytes > 0 && !_hasRowsOnDisk)
        {
            Ask(_server.Self, new SnapshotNotStored(chunk.Snapshot, "the leader has its rows on disk. Call UseStateOnDisk on all members"));
        }
        else
        {
            _server.Diagnostics.SnapshotPartReceived(chunk.Snapshot, _server.Now);
            Ask(StoreActor, chunk);
        }
    }

    /// <summary>Does what state on disk and a refused snapshot need from time to time.</summary>
    public IReadOnlyList<RaftInput> OnTick()
    {
        // A server whose damage is only in rows that nobody reads is still of use. The others may need its vote to fill an empty member.
        var members = _server.Protocol.Configuration;
        if (_damage is not null && !members.Promotable.Any() && members.Voters.Count(voter => voter != _server.Id) >= 2)
        {
            var failure = new StorageEngineException(_damage);
            _server.ReportFailure(_damage, failure);
            throw failure;
        }

        // Each start would have to load all rows of a plain snapshot again. If this attempt fails, the next snapshot is due as usual.
        var needsLinked = _hasRowsOnDisk && _server.Protocol.Snapshot is { LinkedBytes: 0 } plain && plain != _latestAtCapture;
        return needsLinked || Refused.TakeRetry() ? [new SnapshotRequested(_server.Now)] : [];
    }

    public void Free(Compact compact)
    {
        if (StoreActor is not null)
        {
            Ask(StoreActor, compact);
        }
    }

    public IReadOnlyList<RaftInput> Handle(ISnapshotOutcome outcome)
    {
        Work--;
        switch (outcome)
        {
            case SnapshotWritten written:
                _server.Diagnostics.SnapshotTaken(written.Snapshot, written.Took);
                _server.Logger.SnapshotTaken(_server.CurrentTerm, written.Snapshot, written.Took);
                _server.Problems.Update(ProblemKind.SnapshotsFail, _damage);
                Refused.OnKept(written.Snapshot.LastIncludedIndex);
                return [new SnapshotTaken(_server.Now, written.Snapshot)];
            case SnapshotNotWritten unwritten:
                if (unwritten.Refusal is { } refusal)
                {
                    Refused.OnRefused(refusal, took: _server.Now - _capturedAt);
                }
                else
                {
                    _server.Logger.SnapshotFailed(_server.CurrentTerm, unwritten.Why);
                }

                _server.Problems.Report(ProblemKind.SnapshotsFail, $"{_server.Id} cannot take a snapshot: {unwritten.Why.TrimEnd('.')}");
                Failures++;
                return [new SnapshotFailed(_server.Now)];
            case StateNotCaptured:
                _isUnsupported = true;
                _server.Logger.CannotSnapshot(_server.CurrentTerm);
                break;
            case ChunkRead read:
                var (to, snapshot, offset, _, term, round) = read.Chunk;
                _peers.Send(new InstallSnapshot(_server.Id, to, term, snapshot, offset, read.Data, round));
                break;
            case ChunkNotRead { IsOfSharedFile: true } unread:
                _damage = $"the rows of {_server.Id} are damaged: {unread.Why}";
                _server.Problems.Report(ProblemKind.SnapshotsFail, _damage);
                CountFailedChunk($"cannot send a chunk of a {unread.Chunk.Snapshot}: {unread.Why}");
                return
                [
                    new SnapshotUnreadable(_server.Now, unread.Chunk.Snapshot),
                    new TransferLeadership(_server.Now, Request: null, Target: null, Forwarded: true),
                ];
            case ChunkNotRead unread:
                CountFailedChunk($"cannot send a chunk of a {unread.Chunk.Snapshot}: {unread.Why}");
                return [new SnapshotUnreadable(_server.Now, unread.Chunk.Snapshot)];
            case ChunkStored stored:
                return [new SnapshotChunkStored(_server.Now, stored.Snapshot, stored.UpTo)];
            case SnapshotStored stored:
                _server.Diagnostics.SnapshotReceived(stored.Snapshot, _server.Now);
                _server.Logger.SnapshotReceived(_server.CurrentTerm, stored.Snapshot, _server.Protocol.Leader);
                _server.Problems.Clear(ProblemKind.SnapshotsFail);
                Refused.OnKept(stored.Snapshot.LastIncludedIndex);
                return [new SnapshotReceived(_server.Now, stored.Snapshot)];
            case SnapshotNotStored unstored:
                CountFailedChunk($"cannot store a {unstored.Snapshot}: {unstored.Why}");
                _server.Problems.Report(ProblemKind.SnapshotsFail, $"{_server.Id} cannot store the leader's snapshot: {unstored.Why}");
                return [new SnapshotReceptionFailed(_server.Now, unstored.Snapshot)];
            case SnapshotsPruned { Failure: { } failure }:
                _server.Logger.SnapshotsNotDeleted(_server.CurrentTerm, failure);
                _server.Problems.Report(ProblemKind.SnapshotsNotDeleted, $"{_server.Id} cannot delete old snapshots: {failure}");
                break;
            case SnapshotsPruned:
                _server.Problems.Clear(ProblemKind.SnapshotsNotDeleted);
                break;
        }

        return [];
    }

    /// <summary>Counts a failed chunk. It logs only at powers of two, because a failing chunk is tried again and again.</summary>
    private void CountFailedChunk(string why)
    {
        _failedChunks++;
        if (long.IsPow2(_failedChunks))
        {
            _server.Logger.ChunkFailed(_server.CurrentTerm, why, _failedChunks);
        }
    }

    private void Ask(IActorRef actor, object work)
    {
        Work++;
        actor.Tell(work);
    }
}

/// <summary>Asks for a snapshot.</summary>
internal sealed record CaptureState(LogIndex AtLeast, IActorRef Store);

/// <summary>The state machine does not support snapshots.</summary>
internal sealed record StateNotCaptured : ISnapshotOutcome;
