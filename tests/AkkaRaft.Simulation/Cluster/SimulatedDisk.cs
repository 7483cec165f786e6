using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>What recovery found in a journal's file.</summary>
internal enum Recovery
{
    Whole,

    /// <summary>The last record was torn, and was truncated.</summary>
    TornEndCutOff,

    /// <summary>A record is not what was written: the server must not start.</summary>
    Corrupt,
}

/// <summary>
/// A server's journal on a disk. Writes go to the page cache and are durable only after an fsync; pending writes share one. A killed
/// process leaves the cache intact. A power loss drops some or all of the unsynced writes.
/// </summary>
internal sealed partial class SimulatedDisk(SimulationRandom random)
{
    private readonly List<JournalRecord> _file = [];
    private readonly List<JournalRecord> _waiting = [];
    private int _syncedRecords;
    private long _stalledUntil;

    /// <summary>A real journal writes its trim point after this record, and reports damage if it has lost that.</summary>
    private JournalRecord? _lastBeforeTrim;

    /// <summary>Identifies the data directory. Each new directory gets a random value.</summary>
    public long Incarnation { get; private set; } = random.Between(1, long.MaxValue - 1);

    /// <summary>The usual time of an fsync.</summary>
    public long MeanLatency { get; set; } = 2 * Duration.Millisecond;

    /// <summary>How much slower than usual it is.</summary>
    public double Slowness { get; set; } = 1;

    /// <summary>Not a byte can be written.</summary>
    public bool IsFull { get; set; }

    /// <summary>Space is so low that the server must accept no new requests, but there is enough for what it must write.</summary>
    public bool IsLow { get; set; }

    public bool IsSyncing { get; private set; }

    /// <summary>The next fsync fails.</summary>
    public bool NextSyncFails { get; set; }

    /// <summary>A bit has flipped. The damaged file may have been deleted since, but the journal may still refer to it.</summary>
    public bool WasDamaged { get; private set; }

    /// <summary>Whether a recovery has cut a write off, and the server has not made up for that yet.</summary>
    public bool HasCutMark { get; set; }

    /// <summary>What the server's peers have promised, as of some earlier time.</summary>
    public IReadOnlyList<PromiseRecord> Promises { get; set; } = [];

    /// <summary>The last record that was durable, if a server has written it, and no trim has followed.</summary>
    public JournalRecord? LastWrite =>
        _syncedRecords > 1 && _file[_syncedRecords - 1] is { Sequence: > 0 } last && last != _lastBeforeTrim ? last : null;

    public bool IsDamaged => _file.Exists(record => record.IsCorrupt) || _snapshots.Exists(file => !file.IsWhole);

    /// <summary>Writes a journal before the server's first start.</summary>
    public void Prepare(params IReadOnlyList<RaftEvent> events)
    {
        _file.Add(new JournalRecord(0, events));
        _syncedRecords = _file.Count;
    }

    /// <summary>A copy of what is durable on this disk. It gets a new incarnation if it is to be a new data directory.</summary>
    public SimulatedDisk Copy(bool isNew = false)
    {
        var copy = Empty();
        copy.Incarnation = isNew ? copy.Incarnation : Incarnation;
        copy._file.AddRange(_file.Take(_syncedRecords));
        copy._snapshots.AddRange(_snapshots);
        copy._syncedRecords = _syncedRecords;
        copy._lastBeforeTrim = _lastBeforeTrim;
        copy.WasDamaged = WasDamaged;
        copy.HasCutMark = HasCutMark;
        copy.Promises = Promises;
        return copy;
    }

    /// <summary>A copy whose <see cref="LastWrite"/> is damaged. After a power cut, nothing tells that from a torn write.</summary>
    public SimulatedDisk CopyWithDamagedEnd()
    {
        var copy = Copy();
        copy._syncedRecords--;
        copy._file.RemoveAt(copy._syncedRecords);
        copy.TearNext();
        copy.WasDamaged = true;
        return copy;
    }

    /// <summary>A new, empty disk.</summary>
    public SimulatedDisk Empty() => new(random.Fork()) { MeanLatency = MeanLatency };

    /// <summary>Accepts a write; false if the disk is full.</summary>
    public bool TryWrite(long sequence, IReadOnlyList<RaftEvent> events)
    {
        if (IsFull)
        {
            return false;
        }

        _waiting.Add(new JournalRecord(sequence, events));
        return true;
    }

    /// <summary>Starts an fsync of all pending writes, unless one is in progress, and returns when it will complete.</summary>
    public bool TryStartSync(long now, out long doneAt)
    {
        doneAt = 0;
        if (IsSyncing || _waiting.Count == 0)
        {
            return false;
        }

        IsSyncing = true;
        _file.AddRange(_waiting);
        _waiting.Clear();
        doneAt = Math.Max(now, _stalledUntil) + (MeanLatency / 4) + (long)(random.Exponential(MeanLatency) * Slowness);
        return true;
    }

    /// <summary>Completes the fsync in progress and collects the records that became durable; false if it failed.</summary>
    public bool FinishSync(List<JournalRecord> durable)
    {
        IsSyncing = false;
        durable.Clear();
        if (NextSyncFails)
        {
            NextSyncFails = false;
            return false;
        }

        durable.AddRange(_file.GetRange(_syncedRecords, _file.Count - _syncedRecords));
        _syncedRecords = _file.Count;
        return true;
    }

    /// <summary>An fsync that starts now completes no earlier than this time.</summary>
    public void StallUntil(long time) => _stalledUntil = time;

    /// <summary>The process dies. Writes that had not reached the kernel are lost, and the last write may be torn.</summary>
    public void ProcessKilled()
    {
        Forget();
        if (random.Chance(0.5))
        {
            KeepSomeUnsynced();
        }
    }

    /// <summary>The power fails. Unsynced writes are lost: all of them, or all after some record, which may be torn.</summary>
    public void PowerLost()
    {
        Forget();
        if (random.Chance(0.5))
        {
            _file.RemoveRange(_syncedRecords, _file.Count - _syncedRecords);
        }
        else
        {
            KeepSomeUnsynced();
        }
    }

    /// <summary>Leaves a torn record, as from a write that was in progress when the process died.</summary>
    public void TearNext()
    {
        if (_file is [.., { IsTorn: true }])
        {
            return;
        }

        var torn = new JournalRecord(0, [new TermAndVote(Term.Zero, null)]);
        torn.Tear(random);
        _file.Add(torn);
    }

    /// <summary>A bit flips in a record that was durable, or in a snapshot.</summary>
    public bool TryFlipBit()
    {
        WasDamaged = true;
        if (_snapshots.Count > 0 && random.Chance(0.5))
        {
            random.Pick(_snapshots).FlipBit(random);
            return true;
        }

        if (_syncedRecords == 0)
        {
            return false;
        }

        _file[random.Below(_syncedRecords)].FlipBit(random);
        return true;
    }

    /// <summary>Reads the file from the start, syncs what it keeps, and returns the records unless one is corrupt.</summary>
    public Recovery Recover(out IReadOnlyList<JournalRecord> records)
    {
        var isTorn = _file.Count > 0 && _file[^1].IsTorn;
        if (isTorn)
        {
            _file.RemoveAt(_file.Count - 1);
            HasCutMark = true;
        }

        records = _file;
        if (_file.Exists(record => record.IsTorn || record.IsCorrupt))
        {
            return Recovery.Corrupt;
        }

        _syncedRecords = _file.Count;
        return isTorn ? Recovery.TornEndCutOff : Recovery.Whole;
    }

    private void Forget()
    {
        _waiting.Clear();
        IsSyncing = false;
        NextSyncFails = false;
        LeaveUnfinishedFiles();
    }

    private void KeepSomeUnsynced()
    {
        var unsynced = _file.Count - _syncedRecords;
        if (unsynced == 0)
        {
            return;
        }

        var kept = _syncedRecords + random.Below(unsynced + 1);
        if (kept < _file.Count && random.Chance(0.5))
        {
            _file[kept].Tear(random);
            kept++;
        }

        _file.RemoveRange(kept, _file.Count - kept);
    }
}
