using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.TestKit;

/// <summary>A test server's in-memory disk. Writes can be delayed, stalled or failed.</summary>
public sealed class JournalStore
{
    private readonly Lock _lock = new();
    private readonly ActorSystem _system;
    private readonly string _persistenceId;
    private readonly List<Record> _records = [];
    private Queue<WriteMessages> _held = new();

    private PersistentState _state = new();
    private long _highestSequenceNr;

    /// <summary>The entries up to here have not changed since <see cref="TakeUnchecked"/> returned them.</summary>
    private LogIndex _checked;
    private bool _stalled;
    private TimeSpan _delay;
    private int _writesToFail;
    private int _writesToReject;

    internal JournalStore(ActorSystem system, string persistenceId)
    {
        _system = system;
        _persistenceId = persistenceId;
    }

    /// <summary>The durable log entries.</summary>
    public IReadOnlyList<LogEntry> Entries => _lock.Run(() => _state.Entries.ToList());

    /// <summary>The index of the last durable entry. If the log is empty, this is the snapshot's last included index.</summary>
    public LogIndex LastIndex => _lock.Run(() => _state.LastIndex);

    /// <summary>The sequence number of the first record that has not been trimmed, or 0 if there is none.</summary>
    public long FirstSequenceNr => _lock.Run(() => _records.Count == 0 ? 0 : _records[0].SequenceNr);

    /// <summary>The durable term.</summary>
    public Term CurrentTerm => _lock.Run(() => _state.CurrentTerm);

    internal long HighestSequenceNr => _lock.Run(() => _highestSequenceNr);

    /// <inheritdoc cref="_checked" />
    internal LogIndex Checked => _lock.Run(() => _checked);

    /// <summary>Delays all future writes.</summary>
    public void Delay(TimeSpan by) => _lock.Run(() => _delay = by);

    /// <summary>Holds all writes until <see cref="Resume"/>. A crash loses them.</summary>
    public void Stall() => _lock.Run(() => _stalled = true);

    /// <summary>Ends <see cref="Stall"/> and completes the held writes.</summary>
    public void Resume() => ((VirtualScheduler)_system.Scheduler).Thread.Run(() =>
    {
        lock (_lock)
        {
            _stalled = false;
            while (_held.Count > 0)
            {
                WriteHeld();
            }
        }
    });

    /// <summary>Fails the next writes without storing them, like a broken disk.</summary>
    public void FailNext(int writes = 1) => _lock.Run(() => _writesToFail = writes);

    /// <summary>Rejects the next writes without storing them, like a failing serializer.</summary>
    public void RejectNext(int writes = 1) => _lock.Run(() => _writesToReject = writes);

    internal IReadOnlyList<LogEntry> EntriesAfter(LogIndex index) =>
        _lock.Run(() => _state.EntriesAfter(LogIndex.Max(index, _state.LastIncludedIndex)).ToList());

    /// <summary>Returns each entry up to an index once, and again if it has been overwritten. So a long spec does not slow down.</summary>
    internal IReadOnlyList<LogEntry> TakeUnchecked(LogIndex upTo)
    {
        lock (_lock)
        {
            var after = LogIndex.Max(_checked, _state.LastIncludedIndex);
            var entries = _state.EntriesAfter(after).TakeWhile(entry => entry.Index <= upTo).ToList();
            _checked = entries.Count == 0 ? _checked : entries[^1].Index;
            return entries;
        }
    }

    internal void Trim(long toSequenceNr)
    {
        lock (_lock)
        {
            _checked = LogIndex.Zero;
            _records.RemoveAll(record => record.SequenceNr <= toSequenceNr);
            _state = new PersistentState();
            foreach (var raftEvent in _records.Select(record => Load(record).Payload).OfType<RaftEvent>())
            {
                _state.Replay(raftEvent);
            }
        }
    }

    /// <summary>Hides the last record from replay, but keeps the highest sequence number.</summary>
    internal void HideLast() => _lock.Run(() => _records.Remove(_records[^1]));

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

    internal void LoseHeldWrites() => _lock.Run(() => _held = new Queue<WriteMessages>());

    internal IReadOnlyList<IPersistentRepresentation> Read(long from, long to) =>
        _lock.Run(() => _records.Where(record => record.SequenceNr >= from && record.SequenceNr <= to).Select(Load).ToList());

    internal void Write(WriteMessages request)
    {
        lock (_lock)
        {
            _held.Enqueue(request);
            if (!_stalled && _delay > TimeSpan.Zero)
            {
                _system.Scheduler.Advanced.ScheduleOnce(_delay, () => WriteUpTo(request));
                return;
            }

            WriteUpTo(request);
        }
    }

    /// <summary>Completes the held writes up to a request.</summary>
    /// <remarks>Writes complete in order. If a crash or a resume has ended this write, its timer must not hurry a later one.</remarks>
    private void WriteUpTo(WriteMessages request)
    {
        lock (_lock)
        {
            while (!_stalled && _held.Any(held => ReferenceEquals(held, request)))
            {
                WriteHeld();
            }
        }
    }

    private void WriteHeld()
    {
        if (_stalled || !_held.TryDequeue(out var request))
        {
            return;
        }

        var writes = request.Messages.OfType<AtomicWrite>().ToList();
        var writer = request.ActorInstanceId;
        if (_writesToFail > 0)
        {
            _writesToFail--;
            var cause = new IOException("The simulated disk is broken.");
            Reply(request, new WriteMessagesFailed(cause, writes.Count), record => new WriteMessageFailure(record, cause, writer));
        }
        else if (_writesToReject > 0)
        {
            _writesToReject--;
            var cause = new IOException("The simulated disk rejected the write.");
            Reply(request, WriteMessagesSuccessful.Instance, record => new WriteMessageRejected(record, cause, writer));
        }
        else
        {
            foreach (var written in writes.SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload))
            {
                Keep(written.SequenceNr, written.Payload, written.WriterGuid);
            }

            Reply(request, WriteMessagesSuccessful.Instance, record => new WriteMessageSuccess(record, writer));
        }
    }

    private static void Reply(WriteMessages request, object forBatch, Func<IPersistentRepresentation, object> forRecord)
    {
        request.PersistentActor.Tell(forBatch, ActorRefs.NoSender);
        foreach (var envelope in request.Messages)
        {
            if (envelope is not AtomicWrite)
            {
                request.PersistentActor.Tell(new LoopMessageSuccess(envelope.Payload, request.ActorInstanceId), envelope.Sender);
                continue;
            }

            foreach (var record in (IEnumerable<IPersistentRepresentation>)envelope.Payload)
            {
                request.PersistentActor.Tell(forRecord(record), record.Sender);
            }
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

        if (journalEvent is EntriesAppended { Entries: [var first, ..] })
        {
            _checked = LogIndex.Min(_checked, first.Index.Previous);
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
