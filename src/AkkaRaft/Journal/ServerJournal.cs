using Akka.Actor;
using Akka.Persistence;
using SnapshotMetadata = AkkaRaft.Core.Snapshots.SnapshotMetadata;

namespace AkkaRaft.Journal;

/// <summary>A journal's first record. It is written again before each trim, so a trimmed journal still names its owner.</summary>
internal sealed record JournalOwner(string ClusterId, ServerId ServerId) : IRaftWireMessage
{
    public long Incarnation { get; init; }

    /// <summary>Records up to this sequence number may be missing. A later gap means data loss.</summary>
    public long TrimmedUpTo { get; init; }

    /// <summary>See <see cref="IAttachedStateMachine.StateFormat"/>.</summary>
    public int StateFormat { get; init; }
}

/// <summary>Writes records, and deletes those that a snapshot covers. It deletes in small batches: deletions block writes.</summary>
internal sealed class ServerJournal(Eventsourced journal, RaftSettings settings, ServerCore server, Action confirmed)
{
    private const int RecordsPerDeletion = 256;
    private const long BytesPerDeletion = 1024 * 1024;

    /// <summary>When the wait for the next write confirmation began. Null if metrics are off.</summary>
    private TimeSpan? _progressAt;
    private bool _isDeleting;
    private int _pendingTrims;

    /// <summary>The data directory's random id. It must be durable before the server sends it to any peer.</summary>
    public long Incarnation { get; set; } = Random.Shared.NextInt64(1, long.MaxValue / 2);

    /// <summary>See <see cref="IAttachedStateMachine.StateFormat"/>.</summary>
    public int StateFormat { get; init; }

    public JournalExtent Extent { get; } = new();

    public DiskMonitor Disk { get; } = new(settings, server);

    public int TrimWork => _pendingTrims + (_isDeleting ? 1 : 0);

    public int PendingWrites { get; private set; }

    public TimeSpan Waited => PendingWrites > 0 && _progressAt is { } since ? server.Now - since : TimeSpan.Zero;

    public void Write(Persist persist)
    {
        var waitingFor = persist.Events.Count;
        var begun = MeasuredNow();
        _progressAt = PendingWrites == 0 ? begun : _progressAt;
        PendingWrites++;
        var span = server.Diagnostics.Traces.StartWrite(persist);
        CrashPoint.Reached(CrashPoint.BeforePersist);
        journal.PersistAllAsync<object>(persist.Events, written =>
        {
            Extent.Note(journal.LastSequenceNr, written);
            if (--waitingFor == 0)
            {
                PendingWrites--;
                _progressAt = MeasuredNow();
                if (begun is { } since && _progressAt is { } now)
                {
                    server.Diagnostics.Written(persist, now - since);
                }

                RaftTracing.End(span);
                CrashPoint.Reached(CrashPoint.AfterPersist);
                server.Step(new Persisted(server.Now, persist.Sequence));
                confirmed();
            }
        });
    }

    public void WriteOwner(long trimmedUpTo, Action written)
    {
        PendingWrites++;
        var owner = new JournalOwner(settings.ClusterId, settings.ServerId)
        {
            Incarnation = Incarnation, TrimmedUpTo = trimmedUpTo, StateFormat = StateFormat,
        };
        journal.PersistAsync(owner, record =>
        {
            PendingWrites--;
            Extent.Note(journal.LastSequenceNr, record);
            written();
            confirmed();
        });
    }

    /// <summary>Deletes old records. Persists the trim point first, so that a replay does not mistake the gap for data loss.</summary>
    public void Trim(Compact compact)
    {
        var upTo = Extent.TrimmableUpTo(compact.UpTo, compact.OldestBase);
        if (upTo > Extent.TrimmedUpTo)
        {
            CrashPoint.Reached(CrashPoint.BeforeJournalTrim);
            _pendingTrims++;
            WriteOwner(upTo, () =>
            {
                _pendingTrims--;
                if (!_isDeleting)
                {
                    DeleteNextBatch();
                }
            });
        }
    }

    public void DeleteNextBatch()
    {
        CrashPoint.Reached(CrashPoint.AfterJournalTrim);
        var upTo = Extent.TakeStep(Extent.TrimmedUpTo, RecordsPerDeletion, BytesPerDeletion);
        _isDeleting = upTo is not null;
        if (upTo is { } last)
        {
            journal.DeleteMessages(last);
        }
    }

    public void OnDeleted()
    {
        server.Problems.Clear(ProblemKind.JournalNotTrimmed);
        DeleteNextBatch();
    }

    /// <summary>Logs a failed deletion. No retry is needed, because the next trim deletes these records too.</summary>
    public void OnNotDeleted(DeleteMessagesFailure failure)
    {
        _isDeleting = false;
        server.Log.NotTrimmed(server.CurrentTerm, failure.ToSequenceNr, failure.Cause);
        server.Problems.Report(ProblemKind.JournalNotTrimmed, $"{server.Id} cannot trim its journal: {FailureText.Of(failure.Cause)}");
    }

    private TimeSpan? MeasuredNow() => RaftMetrics.WriteDuration.Enabled ? server.Now : null;
}

/// <summary>Sends the write replies that Akka.Persistence expects. Used by journals that do not extend AsyncWriteJournal.</summary>
internal static class WriteReplies
{
    public static void Send(
        WriteMessages write, List<AtomicWrite> batch, Exception? failure, Dictionary<AtomicWrite, Exception>? rejections)
    {
        var (actor, instance) = (write.PersistentActor, write.ActorInstanceId);
        actor.Tell(failure is null ? WriteMessagesSuccessful.Instance : new WriteMessagesFailed(failure, batch.Count));
        var next = 0;
        foreach (var envelope in write.Messages)
        {
            if (envelope is not AtomicWrite)
            {
                actor.Tell(new LoopMessageSuccess(envelope.Payload, instance), envelope.Sender);
                continue;
            }

            var written = batch[next++];
            var rejection = rejections?.GetValueOrDefault(written);
            foreach (var message in (IEnumerable<IPersistentRepresentation>)written.Payload)
            {
                object answer = (failure, rejection) switch
                {
                    ({ } cause, _) => new WriteMessageFailure(message, cause, instance),
                    (_, { } cause) => new WriteMessageRejected(message, cause, instance),
                    _ => new WriteMessageSuccess(message, instance),
                };
                actor.Tell(answer, message.Sender);
            }
        }
    }
}

/// <summary>Tracks the journal's records to determine which of them can be trimmed.</summary>
internal sealed class JournalExtent
{
    private readonly Queue<EntriesRecord> _entries = new();
    private readonly List<(long SequenceNr, SnapshotMetadata Snapshot)> _snapshots = [];
    private long _lastVote;
    private long _deletedUpTo;

    /// <summary>Records up to this sequence number are deleted or marked for deletion.</summary>
    public long TrimmedUpTo { get; private set; }

    public bool HasOwner { get; private set; }

    public void Note(long sequenceNr, object record)
    {
        switch (record)
        {
            case EntriesAppended { Entries: var entries }:
                _entries.Enqueue(new EntriesRecord(sequenceNr, entries[^1].Index, entries.Sum(entry => (long)entry.SizeBytes)));
                break;
            case TermAndVote:
                _lastVote = sequenceNr;
                break;
            case SnapshotRecorded { Snapshot: var snapshot }:
                // Keep the term and vote that were current at this snapshot.
                _snapshots.Add((_lastVote > 0 ? _lastVote : sequenceNr, snapshot));
                break;
            case JournalOwner owner:
                (HasOwner, TrimmedUpTo) = (true, Math.Max(TrimmedUpTo, owner.TrimmedUpTo));
                break;
        }
    }

    public long TrimmableUpTo(LogIndex upTo, SnapshotMetadata? oldestBase)
    {
        var first = _snapshots.FindLastIndex(recorded => recorded.Snapshot == oldestBase);
        if (first < 0)
        {
            return TrimmedUpTo;
        }

        var firstNeededEntries = _entries.Where(record => record.Last > upTo).Select(record => record.SequenceNr);
        var needed = Math.Min(_snapshots[first].SequenceNr, firstNeededEntries.FirstOrDefault(long.MaxValue));
        return Math.Max(TrimmedUpTo, needed - 1);
    }

    /// <summary>Dequeues the next batch of records to delete. Returns its last sequence number, or null if nothing is left.</summary>
    public long? TakeStep(long upTo, int maxRecords, long maxBytes)
    {
        if (upTo <= _deletedUpTo)
        {
            return null;
        }

        var (records, bytes, last) = (0, 0L, 0L);
        while (records < maxRecords && bytes < maxBytes && _entries.TryPeek(out var record) && record.SequenceNr <= upTo)
        {
            _entries.Dequeue();
            records++;
            bytes += record.SizeBytes;
            last = record.SequenceNr;
        }

        _snapshots.RemoveAll(recorded => recorded.SequenceNr <= upTo);
        _deletedUpTo = _entries.TryPeek(out var next) && next.SequenceNr <= upTo ? last : upTo;
        return _deletedUpTo;
    }

    private readonly record struct EntriesRecord(long SequenceNr, LogIndex Last, long SizeBytes);
}
