using Akka.Actor;

namespace AkkaRaft.Snapshots;

/// <summary>Connects the core to the actors that capture, write and read snapshots.</summary>
internal sealed class SnapshotCoordinator(ServerCore server, PeerTransport peers, IActorRef stateMachine)
{
    private volatile DurableFile? _writing;
    private long _failedChunks;
    private bool _isUnsupported;

    /// <summary>The number of unanswered requests.</summary>
    public int Work { get; private set; }

    public IActorRef? StoreActor { get; private set; }

    public bool TakesSnapshots => StoreActor is not null && !_isUnsupported;

    public long Failures { get; private set; }

    public long? WrittenBytes => _writing?.SizeBytes;

    public static SnapshotCoordinator Start(
        IActorContext context, RaftSettings settings, ServerCore server, PeerTransport peers, IActorRef stateMachine)
    {
        var snapshots = new SnapshotCoordinator(server, peers, stateMachine);
        var props = SnapshotStoreActor.PropsOf(settings, file => snapshots._writing = file);
        snapshots.StoreActor = settings.SnapshotDirectory.Length > 0 ? context.ActorOf(props, "snapshots") : null;
        return snapshots;
    }

    public void Capture(TakeSnapshot take) => Ask(stateMachine, new CaptureState(take.AtLeast, StoreActor!));

    public void ReadChunk(SendSnapshotChunk chunk) => Ask(StoreActor!, chunk);

    public void Store(StoreSnapshotChunk chunk)
    {
        if (StoreActor is not null)
        {
            server.Diagnostics.SnapshotPartReceived(chunk.Snapshot, server.Now);
            Ask(StoreActor, chunk);
        }
        else
        {
            Ask(server.Self, new SnapshotNotStored(chunk.Snapshot, "akka-raft.snapshot-directory is not set"));
        }
    }

    public void Free(Compact compact)
    {
        if (StoreActor is not null)
        {
            Ask(StoreActor, compact);
        }
    }

    public void OnOutcome(ISnapshotOutcome outcome)
    {
        Work--;
        switch (outcome)
        {
            case SnapshotWritten written:
                server.Diagnostics.SnapshotTaken(written.Snapshot, written.Took);
                server.Log.SnapshotTaken(server.CurrentTerm, written.Snapshot, written.Took);
                server.Problems.Clear(ProblemKind.SnapshotsFail);
                server.Step(new SnapshotTaken(server.Now, written.Snapshot));
                break;
            case SnapshotNotWritten unwritten:
                server.Log.SnapshotFailed(server.CurrentTerm, unwritten.Why);
                server.Problems.Report(ProblemKind.SnapshotsFail, $"{server.Id} cannot take a snapshot: {unwritten.Why.TrimEnd('.')}");
                Failures++;
                server.Step(new SnapshotFailed(server.Now));
                break;
            case StateNotCaptured:
                _isUnsupported = true;
                server.Log.CannotSnapshot(server.CurrentTerm);
                break;
            case ChunkRead read:
                var (to, snapshot, offset, _, term, round) = read.Chunk;
                peers.Send(new InstallSnapshot(server.Id, to, term, snapshot, offset, read.Data, round));
                break;
            case ChunkNotRead unread:
                CountFailedChunk($"cannot send a chunk of a {unread.Chunk.Snapshot}: {unread.Why}");
                server.Step(new SnapshotUnreadable(server.Now, unread.Chunk.Snapshot));
                break;
            case ChunkStored stored:
                server.Step(new SnapshotChunkStored(server.Now, stored.Snapshot, stored.UpTo));
                break;
            case SnapshotStored stored:
                server.Diagnostics.SnapshotReceived(stored.Snapshot, server.Now);
                server.Log.SnapshotReceived(server.CurrentTerm, stored.Snapshot, server.Leader);
                server.Problems.Clear(ProblemKind.SnapshotsFail);
                server.Step(new SnapshotReceived(server.Now, stored.Snapshot));
                break;
            case SnapshotNotStored unstored:
                CountFailedChunk($"cannot store a {unstored.Snapshot}: {unstored.Why}");
                server.Problems.Report(ProblemKind.SnapshotsFail, $"{server.Id} cannot store the leader's snapshot: {unstored.Why}");
                server.Step(new SnapshotReceptionFailed(server.Now, unstored.Snapshot));
                break;
            case UnneededDeleted { Failure: { } failure }:
                server.Log.SnapshotsNotDeleted(server.CurrentTerm, failure);
                server.Problems.Report(ProblemKind.SnapshotsNotDeleted, $"{server.Id} cannot delete old snapshots: {failure}");
                break;
            case UnneededDeleted:
                server.Problems.Clear(ProblemKind.SnapshotsNotDeleted);
                break;
        }
    }

    private void CountFailedChunk(string why)
    {
        if (long.IsPow2(++_failedChunks))
        {
            server.Log.ChunkFailed(server.CurrentTerm, why, _failedChunks);
        }
    }

    private void Ask(IActorRef actor, object work)
    {
        Work++;
        actor.Tell(work);
    }
}
