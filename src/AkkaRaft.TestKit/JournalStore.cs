using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.TestKit;

/// <summary>A test server's in-memory disk. Writes can be delayed, stalled or failed.</summary>
public sealed class JournalStore
{
    private readonly Lock _lock = new();
    private readonly ActorSystem _system;
    private readonly string _persistenceId;
    private readonly List<Record> _records = [];
    private readonly Queue<(ImmutableArray<AtomicWrite> Writes, TaskCompletionSource<IImmutableList<Exception>> Done)> _held = new();

    private PersistentState _state = new();
    private long _highestSequenceNr;
    private bool _stalled;
    private int _delayed;
    private TimeSpan _delay;
    private (int Failures, int Rejections) _broken;
    private long _writes;

    internal JournalStore(ActorSystem system, string persistenceId)
    {
        _system = system;
        _persistenceId = persistenceId;
    }

    /// <summary>The durable log entries.</summary>
    public IReadOnlyList<LogEntry> Entries
    {
        get
        {
            lock (_lock)
            {
                return [.. _state.Entries];
            }
        }
    }

    /// <summary>The index of the last durable entry, or of the snapshot if the log is empty.</summary>
    public LogIndex LastIndex
    {
        get
        {
            lock (_lock)
            {
                return _state.LastIndex;
            }
        }
    }

    /// <summary>The sequence number of the first record that has not been trimmed, or 0 if there is none.</summary>
    public long FirstSequenceNr
    {
        get
        {
            lock (_lock)
            {
                return _records.Count == 0 ? 0 : _records[0].SequenceNr;
            }
        }
    }

    /// <summary>The durable term.</summary>
    public Term CurrentTerm
    {
        get
        {
            lock (_lock)
            {
                return _state.CurrentTerm;
            }
        }
    }

    /// <summary>Counts only writes that the test has stalled or delayed.</summary>
    internal int HeldWrites
    {
        get
        {
            lock (_lock)
            {
                return _stalled ? _held.Count : _delayed;
            }
        }
    }

    internal long Activity => Interlocked.Read(ref _writes);

    internal long HighestSequenceNr
    {
        get
        {
            lock (_lock)
            {
                return _highestSequenceNr;
            }
        }
    }

    /// <summary>Delays all future writes.</summary>
    public void Delay(TimeSpan by)
    {
        lock (_lock)
        {
            _delay = by;
        }
    }

    /// <summary>Holds all writes until <see cref="Resume"/>. A crash loses them.</summary>
    public void Stall()
    {
        lock (_lock)
        {
            _stalled = true;
        }
    }

    /// <summary>Ends <see cref="Stall"/> and completes the held writes.</summary>
    public void Resume()
    {
        lock (_lock)
        {
            _stalled = false;
        }

        while (WriteHeld())
        {
        }
    }

    /// <summary>Fails the next writes without storing them, like a broken disk.</summary>
    public void FailNext(int writes = 1)
    {
        lock (_lock)
        {
            _broken.Failures = writes;
        }
    }

    /// <summary>Rejects the next writes without storing them, like a failing serializer.</summary>
    public void RejectNext(int writes = 1)
    {
        lock (_lock)
        {
            _broken.Rejections = writes;
        }
    }

    internal void Trim(long toSequenceNr)
    {
        lock (_lock)
        {
            _records.RemoveAll(record => record.SequenceNr <= toSequenceNr);
            _state = new PersistentState();
            foreach (var record in _records)
            {
                if (Load(record).Payload is RaftEvent raftEvent)
                {
                    _state.Replay(raftEvent);
                }
            }
        }
    }

    /// <summary>Hides the last record from replay, but keeps the highest sequence number.</summary>
    internal void HideLast()
    {
        lock (_lock)
        {
            _records.RemoveAt(_records.Count - 1);
        }
    }

    internal void Prepare(IEnumerable<object> events)
    {
        lock (_lock)
        {
            foreach (var journalEvent in events)
            {
                Keep(_highestSequenceNr + 1, journalEvent, "");
            }
        }
    }

    internal void LoseHeldWrites()
    {
        lock (_lock)
        {
            while (_held.TryDequeue(out var held))
            {
                held.Done.TrySetException(new IOException("The server crashed before the write was done."));
            }
        }
    }

    internal IReadOnlyList<IPersistentRepresentation> Read(long from, long to)
    {
        lock (_lock)
        {
            return [.. _records.Where(record => record.SequenceNr >= from && record.SequenceNr <= to).Select(Load)];
        }
    }

    internal Task<IImmutableList<Exception>> Write(ImmutableArray<AtomicWrite> writes)
    {
        var done = new TaskCompletionSource<IImmutableList<Exception>>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _held.Enqueue((writes, done));
            if (_stalled)
            {
                return done.Task;
            }

            if (_delay > TimeSpan.Zero)
            {
                _delayed++;
                _system.Scheduler.Advanced.ScheduleOnce(_delay, WriteDelayed);
                return done.Task;
            }
        }

        WriteHeld();
        return done.Task;
    }

    private void WriteDelayed()
    {
        lock (_lock)
        {
            _delayed--;
        }

        WriteHeld();
    }

    private bool WriteHeld()
    {
        lock (_lock)
        {
            if (_stalled || !_held.TryDequeue(out var held))
            {
                return false;
            }

            Interlocked.Increment(ref _writes);
            if (_broken.Failures > 0)
            {
                _broken.Failures--;
                held.Done.TrySetException(new IOException("The spec's disk is broken."));
            }
            else if (_broken.Rejections > 0)
            {
                _broken.Rejections--;
                held.Done.TrySetResult([.. held.Writes.Select(_ => new IOException("The spec's disk rejects the write."))]);
            }
            else
            {
                foreach (var representation in held.Writes.SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload))
                {
                    Keep(representation.SequenceNr, representation.Payload, representation.WriterGuid);
                }

                // One result per write; null means success.
                held.Done.TrySetResult([.. held.Writes.Select(_ => (Exception)null!)]);
            }

            return true;
        }
    }

    private void Keep(long sequenceNr, object journalEvent, string writer)
    {
        if (sequenceNr != _highestSequenceNr + 1)
        {
            throw new RaftTestException($"Event {sequenceNr} of {_persistenceId} cannot be written after {_highestSequenceNr}.");
        }

        _highestSequenceNr = sequenceNr;

        var serializer = _system.Serialization.FindSerializerFor(journalEvent);
        var manifest = Akka.Serialization.Serialization.ManifestFor(serializer, journalEvent);
        _records.Add(new Record(sequenceNr, serializer.Identifier, manifest, serializer.ToBinary(journalEvent), writer));
        if (journalEvent is RaftEvent raftEvent)
        {
            _state.Replay(raftEvent);
        }
    }

    private Persistent Load(Record record)
    {
        var journalEvent = _system.Serialization.Deserialize(record.Bytes, record.SerializerId, record.Manifest);
        return new Persistent(
            journalEvent, record.SequenceNr, _persistenceId, journalEvent.GetType().FullName, false, ActorRefs.NoSender, record.Writer);
    }

    private sealed record Record(long SequenceNr, int SerializerId, string Manifest, byte[] Bytes, string Writer);
}
