using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

// Snapshots are taken, sent, stored and restored without blocking the protocol.
internal sealed partial class SimulatedServer
{
    private readonly Queue<StoreSnapshotChunk> _toStore = new();

    /// <summary>Incoming chunks are useless until the transfer restarts from the beginning.</summary>
    private bool _receptionHasFailed;

    /// <summary>How long it usually takes to write a snapshot's file.</summary>
    public long MeanSnapshotTime { get; set; } = 5 * Duration.Millisecond;

    /// <summary>The share of the chunks of an incoming snapshot that take long to store.</summary>
    public double SlowStores { get; set; }

    /// <summary>The next snapshot that is taken cannot be written.</summary>
    public bool NextSnapshotFails { get; set; }

    /// <summary>Whether it simulates a server with state on disk. A run selects that with a low limit for transfers.</summary>
    private bool LinksSnapshots => Options.MaxTransferLogBytes < 1 << 20;

    private void Capture(TakeSnapshot asked)
    {
        History.Invariants.Snapshots.OnTake(this, asked);
        if (NextSnapshotFails || Disk.IsFull)
        {
            NextSnapshotFails = false;
            Schedule(EventKind.SnapshotFailed, Duration.Millisecond);
            return;
        }

        var (snapshot, content) = StateMachine.Capture();
        if (LinksSnapshots)
        {
            snapshot = snapshot with { LinkedBytes = snapshot.SizeBytes / 2 };
        }

        History.Invariants.Snapshots.OnTaken(this, snapshot);
        History.Invariants.Digests.OnShown(this, "takes a snapshot of");
        Disk.BeginSnapshot(snapshot, content);
        Schedule(EventKind.SnapshotWritten, Duration.Millisecond + _random.Exponential(MeanSnapshotTime), snapshot);
    }

    private void OnSnapshotWritten(SnapshotMetadata snapshot)
    {
        Disk.EndSnapshot();
        _world.Statistics.SnapshotsTaken++;
        Step(new SnapshotTaken(LocalTime, snapshot));
    }

    private void OnSnapshotFailed(SnapshotMetadata? unreadable) =>
        Step(unreadable is null ? new SnapshotFailed(LocalTime) : new SnapshotUnreadable(LocalTime, unreadable));

    /// <summary>The whole file is verified before its first chunk is sent. A file that is damaged later is sent as it is.</summary>
    private void SendChunk(SendSnapshotChunk chunk)
    {
        var file = History.Invariants.Snapshots.FileOf(this, chunk);
        if (chunk.Offset == 0 && !file.IsWhole)
        {
            _world.Statistics.SnapshotsUnreadable++;
            Schedule(EventKind.SnapshotFailed, Duration.Millisecond, chunk.Snapshot);
            return;
        }

        var data = file.Read(chunk.Offset, chunk.Length);
        Send(new InstallSnapshot(Id, chunk.To, chunk.Term, chunk.Snapshot, chunk.Offset, data, chunk.HeartbeatSequence));
    }

    private void StoreChunk(StoreSnapshotChunk chunk)
    {
        _toStore.Enqueue(chunk);
        if (_toStore.Count == 1)
        {
            Schedule(EventKind.ChunkStored, StoreTime());
        }
    }

    private void OnChunkStored()
    {
        var chunk = _toStore.Dequeue();
        if (_toStore.Count > 0)
        {
            Schedule(EventKind.ChunkStored, StoreTime());
        }

        _receptionHasFailed &= chunk.Offset > 0;
        if (_receptionHasFailed)
        {
            return;
        }

        History.Invariants.Snapshots.OnStore(this, chunk);
        if (Disk.IsFull)
        {
            FailReception(chunk.Snapshot);
            return;
        }

        Disk.StorePart(chunk.Offset, chunk.Data.Span);
        if (!chunk.IsLast)
        {
            Step(new SnapshotChunkStored(LocalTime, chunk.Snapshot, chunk.Offset + chunk.Data.Length));
        }
        else if (Disk.EndParts(chunk.Snapshot))
        {
            _world.Statistics.SnapshotsReceived++;
            Step(new SnapshotReceived(LocalTime, chunk.Snapshot));
        }
        else
        {
            FailReception(chunk.Snapshot);
        }
    }

    /// <summary>Sometimes long, so that a server may receive many messages before a snapshot chunk is on its disk.</summary>
    private long StoreTime() => (20 * Duration.Microsecond)
        + _random.Exponential(SlowStores > 0 && _random.Chance(SlowStores) ? 20 * MeanSnapshotTime : MeanSnapshotTime / 10);

    private void FailReception(SnapshotMetadata snapshot)
    {
        _receptionHasFailed = true;
        Step(new SnapshotReceptionFailed(LocalTime, snapshot));
    }

    private void Restore(SnapshotMetadata snapshot)
    {
        if (ContentOf(snapshot) is not { } content)
        {
            return;
        }

        History.Invariants.Snapshots.BeforeRestore(this, snapshot);
        var capture = StateMachine.Restore(snapshot, content);
        _world.Statistics.SnapshotsRestored++;
        History.Invariants.Snapshots.AfterRestore(this, snapshot);
        _applier.Restore(capture);
    }

    private void Rebuild(RebuildState rebuild)
    {
        var isInitial = rebuild.Snapshot.LastIncludedIndex == LogIndex.Zero;
        var content = isInitial ? null : ContentOf(rebuild.Snapshot);
        if (isInitial || content is not null)
        {
            _world.Statistics.Rebuilds++;
            _applier.Rebuild(rebuild, StateMachine.Restore(rebuild.Snapshot, content));
        }
    }

    /// <summary>Stops the server and returns null if the file is damaged.</summary>
    private byte[]? ContentOf(SnapshotMetadata snapshot)
    {
        if (Disk.Find(snapshot) is { IsWhole: true } file)
        {
            return file.Content;
        }

        History.Invariants.Snapshots.OnUnreadable(this, snapshot);
        Stop($"{snapshot} cannot be read", _random.Between(100 * Duration.Millisecond, 500 * Duration.Millisecond));
        return null;
    }

    /// <summary>Deletes the files first and trims the journal later. The process may die in between.</summary>
    private void StartCompacting(Compact compact)
    {
        History.Invariants.Snapshots.OnCompact(this, compact);
        Disk.KeepSnapshots(compact.Keep);
        Schedule(EventKind.Trim, _random.Exponential(Disk.MeanLatency), compact);
    }

    private void OnTrim(Compact compact)
    {
        Disk.Trim(compact.UpTo, compact.OldestBase);
        Log.TrimTo(compact.UpTo.Value);
        DurableLog.TrimTo(compact.UpTo.Value);
    }

    /// <summary>
    /// Recovers the state from the journal and the snapshots; null if neither of the last two snapshots is readable, or the journal does
    /// not reach back to the readable one.
    /// </summary>
    private PersistentState? Recover(IReadOnlyList<JournalRecord> records)
    {
        var state = Replay(records);
        while (state.Snapshot is { } newest && Disk.Find(newest) is not { IsWhole: true })
        {
            _world.Trace?.Note($"{Id} cannot read {newest}");
            History.Invariants.Snapshots.OnUnreadable(this, newest);
            if (!state.FallBack())
            {
                return null;
            }
        }

        var oldest = state.Snapshots.Count == 0 ? null : state.Snapshots[0];
        var configuration = oldest?.Configuration ?? state.Bootstrap ?? ClusterConfiguration.Empty;
        Log.Load(state.LastIncludedIndex.Value, oldest?.LastIncludedTerm ?? Term.Zero, configuration, state.Entries);
        DurableLog.Load(Log.LastIncludedIndex, Log.LastIncludedTerm, configuration, state.Entries);
        return state;
    }

    private PersistentState Replay(IReadOnlyList<JournalRecord> records)
    {
        var state = new PersistentState();
        try
        {
            foreach (var written in records.SelectMany(record => record.Events))
            {
                state.Replay(Remembered(written));
                NoteTermAndVote(written);
            }

            state.Complete();
            return state;
        }
        catch (InvariantViolationException failure)
        {
            var journal = string.Join("; ", records.Select(record => string.Join(", ", record.Events.Select(TraceText.Of))));
            throw new InvariantBrokenException("CoreAssertion", $"{Id} cannot replay: {failure.Message} Its journal: {journal}");
        }
    }

    private void Schedule(EventKind kind, long after, object? payload = null) =>
        _world.Schedule(_world.Now + after, new SimulatedEvent(kind, Index, Life, payload));
}
