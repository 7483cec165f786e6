using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Journal;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Journal;

/// <summary>
/// The journal plugin of a node's groups. It collects their writes while the disk works, and stores them as one record of another plugin.
/// So all groups share one sync, on any journal, and that journal's checks for damage still see a single stream.
/// </summary>
/// <remarks>After a failed write, it reads the journal again: the record may or may not be there.</remarks>
internal sealed class SharedJournal : UntypedActor, IWithTimers, IWithUnboundedStash
{
    /// <summary>The persistence id of the batches.</summary>
    public const string PersistenceId = "region";

    // A larger batch would delay the votes behind it. A single write may exceed it.
    private const int MaxBatchBytes = 2 * 1024 * 1024;

    /// <summary>The size of one step of trimming. A step delays the next write, so it is small.</summary>
    private const int TrimBytes = 512 * 1024;

    private static readonly TimeSpan IdleTrimInterval = TimeSpan.FromMilliseconds(50);

    private readonly IActorRef _storage;
    private readonly RaftMessageSerializer _serializer = new((ExtendedActorSystem)Context.System);
    private readonly Queue<GroupWrite> _waiting = new();
    private readonly List<GroupWrite> _writing = [];
    private readonly List<(long Position, Proto.Batch Batch)> _loaded = [];

    /// <summary>Replays that wait for a write of the stream's former actor.</summary>
    private readonly List<ReplayMessages> _deferred = [];
    private GroupStreams _streams = new();

    /// <summary>The node's data directory. Null in an inspection, which reads a copy.</summary>
    private DataDirectory? _directory;
    private Exception? _loadFailure;
    private string? _failure;
    private string? _trimFailure;
    private string _writerId = "";
    private long _deletedUpTo;
    private bool _isFlushQueued;

    /// <summary>When the write that is in progress began; null if there is none.</summary>
    private TimeSpan? _writingSince;

    /// <param name="config">The plugin's section. Its key <c>storage</c> names the plugin that stores the batches.</param>
    public SharedJournal(Config config) =>
        _storage = Persistence.Instance.Apply(Context.System).JournalFor(config.GetString("storage"));

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    /// <summary>
    /// The behavior while the journal is closed: it has not been read yet, or not since a failure. The next request opens it.
    /// </summary>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case UseDirectory use:
                _directory = use.Directory;
                break;
            case WriteMessages or ReplayMessages or DeleteMessagesTo or ListStreams or RemoveStream:
                Stash.Stash();
                BeginLoad();
                break;
            case CheckJournal:
                Sender.Tell(new JournalChecked(Waited: TimeSpan.Zero, _failure, _trimFailure));
                break;
            case CloseJournal:
                Sender.Tell(Akka.Done.Instance);
                break;
        }
    }

    // The next instance must get the directory before any request, or it would accept a journal that has lost records.
    protected override void PreRestart(Exception reason, object message)
    {
        if (_directory is not null)
        {
            Stash.Prepend([new Envelope(new UseDirectory(_directory), Self)]);
        }

        base.PreRestart(reason, message);
    }

    private void Loading(object message)
    {
        switch (message)
        {
            case ReplayedMessage { Persistent: { Payload: JournalBatch record } replayed }:
                _loaded.Add((replayed.SequenceNr, record.Batch));
                break;
            case RecoverySuccess success:
                EndLoad(success.HighestSequenceNr);
                break;
            case ReplayMessagesFailure failure:
                FailLoad(failure.Cause);
                break;
            case ReplayedMessage or CheckJournal:
                // A record of another type shows as a gap.
                break;
            default:
                Stash.Stash();
                break;
        }
    }

    private void Open(object message)
    {
        switch (message)
        {
            case WriteMessages write:
                OnWrite(write);
                break;
            case Flush:
                _isFlushQueued = false;
                BeginWrite();
                break;
            case WriteMessageSuccess:
                OnWritten();
                break;
            case WriteMessageFailure failure:
                OnWriteFailed(failure.Cause);
                break;
            case WriteMessageRejected rejected:
                OnWriteFailed(rejected.Cause);
                break;
            case ReplayMessages replay:
                OnReplay(replay);
                break;
            case DeleteMessagesTo delete:
                _streams.DeleteUpTo(delete.PersistenceId, delete.ToSequenceNr);
                delete.PersistentActor.Tell(new DeleteMessagesSuccess(delete.ToSequenceNr));
                ScheduleTrim();
                break;
            case DeleteMessagesSuccess:
                _trimFailure = null;
                break;
            case DeleteMessagesFailure failure:
                _trimFailure = $"this node cannot trim its journal: {FailureText.Of(failure.Cause)}";
                Timers.StartSingleTimer(nameof(DeleteAgain), new DeleteAgain(failure.ToSequenceNr), JournalTrim.RetryDelay);
                break;
            case DeleteAgain retry when retry.UpTo <= _deletedUpTo:
                // After a load, the first write deletes all trimmed records anyway.
                _storage.Tell(new DeleteMessagesTo(PersistenceId, retry.UpTo, Self));
                break;
            case RemoveStream remove:
                _streams.Remove(remove.Name);
                ScheduleTrim();
                break;
            case ListStreams:
                Sender.Tell(new StreamList([.. _streams.Names]));
                break;
            case CheckJournal:
                Sender.Tell(new JournalChecked(Now - _writingSince ?? TimeSpan.Zero, _failure, _trimFailure));
                break;
            case CloseJournal:
                Become(OnReceive);
                Sender.Tell(Akka.Done.Instance);
                break;
        }
    }

    /// <summary>Fails the requests that have waited for a load, so that they share one attempt.</summary>
    private void Failing(object message)
    {
        var cause = _loadFailure!;
        switch (message)
        {
            case WriteMessages write:
                WriteReplies.Send(write, [.. write.Messages.OfType<AtomicWrite>()], cause, rejections: null);
                break;
            case ReplayMessages replay:
                replay.PersistentActor.Tell(new ReplayMessagesFailure(cause));
                break;
            case DeleteMessagesTo delete:
                delete.PersistentActor.Tell(new DeleteMessagesFailure(cause, delete.ToSequenceNr));
                break;
            case ListStreams:
                Sender.Tell(new Status.Failure(cause));
                break;
            case CloseJournal:
                Sender.Tell(Akka.Done.Instance);
                break;
            case TryAgain:
                Become(OnReceive);
                break;
        }
    }

    private void BeginLoad()
    {
        if (ErrorOfDirectory() is { } error)
        {
            FailLoad(error);
            return;
        }

        _storage.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, PersistenceId, Self));
        Become(Loading);
    }

    private IOException? ErrorOfDirectory()
    {
        try
        {
            _directory?.RequireInPlace();
            return null;
        }
        catch (IOException error)
        {
            return error;
        }
    }

    private void EndLoad(long highest)
    {
        try
        {
            _streams = GroupStreams.Load(_loaded, highest);
            _directory?.OnReplayed(highest);
        }
        catch (Exception cause) when (cause is DataDamagedException or System.Runtime.Serialization.SerializationException)
        {
            FailLoad(cause);
            return;
        }

        _loaded.Clear();
        _loaded.TrimExcess();
        _writerId = Guid.NewGuid().ToString();
        _deletedUpTo = 0;
        _isFlushQueued = false;
        Become(Open);
        Stash.UnstashAll();
    }

    private void FailLoad(Exception cause)
    {
        _loaded.Clear();
        _loadFailure = cause;
        _failure = $"journal replay failed: {FailureText.Of(cause)}";
        Become(Failing);
        Stash.UnstashAll();
        Self.Tell(new TryAgain());
    }

    private void OnWrite(WriteMessages write)
    {
        List<AtomicWrite> batch = [.. write.Messages.OfType<AtomicWrite>()];
        if (batch is [var first, ..] && first.LowestSequenceNr != _streams.HighestOf(first.PersistenceId) + 1)
        {
            var gap = new IOException($"Record {first.LowestSequenceNr} of '{first.PersistenceId}' does not follow its last record.");
            WriteReplies.Send(write, batch, gap, rejections: null);
            return;
        }

        List<GroupRecord> records = [];
        foreach (var record in batch.SelectMany(atomic => (IEnumerable<IPersistentRepresentation>)atomic.Payload))
        {
            var manifest = _serializer.Manifest(record.Payload);
            records.Add(_streams.Append(record.PersistenceId, record.SequenceNr, manifest, _serializer.ToBinary(record.Payload)));
        }

        _waiting.Enqueue(new GroupWrite(write, batch, records, records.Sum(record => (long)record.SizeBytes)));
        QueueFlush();
    }

    /// <summary>Sends this actor a message to flush. The message lets the other groups on this thread add their writes first.</summary>
    private void QueueFlush()
    {
        if (!_isFlushQueued && _writingSince is null)
        {
            _isFlushQueued = true;
            EndOfTurn.Tell(Context, Flush.Instance);
        }
    }

    private void BeginWrite()
    {
        if (_writingSince is not null || (_waiting.Count == 0 && !_streams.NeedsTrimming))
        {
            return;
        }

        var sizeBytes = 0L;
        while (sizeBytes < MaxBatchBytes && _waiting.TryDequeue(out var write))
        {
            _writing.Add(write);
            sizeBytes += write.SizeBytes;
        }

        // Up to half of what is trimmed comes back as copies, so trimming must be twice as fast as writing.
        var batch = _streams.NextBatch(_writing.SelectMany(write => write.Records), TrimBytes + (2 * sizeBytes));
        var record = new Persistent(new JournalBatch(batch), _streams.LastPosition, PersistenceId, writerGuid: _writerId);
        _writingSince = Now;
        _storage.Tell(new WriteMessages([new AtomicWrite(record)], Self, actorInstanceId: 1));
    }

    private void OnWritten()
    {
        if (ErrorOfDirectory() is { } error)
        {
            OnWriteFailed(error);
            return;
        }

        _failure = null;
        _directory?.OnWritten(_streams.LastPosition);
        Reply(_writing, failure: null);
        _writing.Clear();
        _writingSince = null;
        if (_streams.TrimmedUpTo > _deletedUpTo)
        {
            _deletedUpTo = _streams.TrimmedUpTo;
            _storage.Tell(new DeleteMessagesTo(PersistenceId, _deletedUpTo, Self));
        }

        RetryDeferred();
        if (_waiting.Count > 0)
        {
            QueueFlush();
        }
        else
        {
            ScheduleTrim();
        }
    }

    private void OnWriteFailed(Exception cause)
    {
        _failure = $"a write to the journal failed: {FailureText.Of(cause)}";
        Reply(_writing.Concat(_waiting), cause);
        _writing.Clear();
        _waiting.Clear();
        _writingSince = null;
        RetryDeferred();
        Become(OnReceive);
    }

    private static void Reply(IEnumerable<GroupWrite> writes, Exception? failure)
    {
        foreach (var write in writes)
        {
            WriteReplies.Send(write.Request, write.Batch, failure, rejections: null);
        }
    }

    private void RetryDeferred()
    {
        _deferred.ForEach(Self.Tell);
        _deferred.Clear();
    }

    private void ScheduleTrim()
    {
        if (_streams.NeedsTrimming && !Timers.IsTimerActive(nameof(Flush)))
        {
            Timers.StartSingleTimer(nameof(Flush), Flush.Instance, IdleTrimInterval);
        }
    }

    private void OnReplay(ReplayMessages replay)
    {
        // A server must not start from records that are not durable yet.
        if (_writing.Concat(_waiting).Any(write => write.Batch is [var first, ..] && first.PersistenceId == replay.PersistenceId))
        {
            _deferred.Add(replay);
            return;
        }

        try
        {
            foreach (var record in _streams.RecordsOf(replay.PersistenceId))
            {
                var bytes = record.Data.ToByteArray();
                var payload = RaftMessageSerializer.ReadForReplay(bytes, record.Manifest);
                replay.PersistentActor.Tell(new ReplayedMessage(new Persistent(payload, record.Number, record.Stream)), ActorRefs.NoSender);
            }

            replay.PersistentActor.Tell(new RecoverySuccess(_streams.HighestOf(replay.PersistenceId)));
        }
        catch (Exception cause)
        {
            // Only this group is affected.
            replay.PersistentActor.Tell(new ReplayMessagesFailure(cause));
        }
    }

    private sealed record GroupWrite(WriteMessages Request, List<AtomicWrite> Batch, List<GroupRecord> Records, long SizeBytes);

    private sealed record Flush : IDeadLetterSuppression
    {
        public static readonly Flush Instance = new();
    }

    private sealed record TryAgain;

    private sealed record DeleteAgain(long UpTo);
}

/// <summary>The first message. Akka creates the plugin from HOCON, so its constructor cannot take the directory.</summary>
internal sealed record UseDirectory(DataDirectory Directory) : INoSerializationVerificationNeeded;

internal sealed record ListStreams;

internal sealed record StreamList(IReadOnlyList<string> Names);

/// <summary>Forgets the records of a replica that has stopped permanently.</summary>
internal sealed record RemoveStream(string Name);

/// <summary>Makes the journal read its storage again at the next request. No group may be using it.</summary>
internal sealed record CloseJournal;

internal sealed record CheckJournal : IDeadLetterSuppression;

/// <param name="Waited">How long the write that is in progress has taken so far.</param>
/// <param name="Failure">Why a write or a replay has failed since the last successful write, or null.</param>
/// <param name="TrimFailure">Why the last deletion has failed, or null.</param>
internal sealed record JournalChecked(TimeSpan Waited, string? Failure, string? TrimFailure) : IDeadLetterSuppression;
