using System.Buffers;
using System.Runtime.Serialization;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Journal.Files;

/// <summary>The journal plugin <c>akka.persistence.journal.file-journal</c>. Each batch takes one append and one sync.</summary>
/// <remarks>
/// Each persistence id has its own folder of segments. Requests run in order on a dedicated thread. Queries and tags are not supported.
/// There is no circuit breaker, so callers must detect a hung disk. Duplicate sequence numbers are rejected, to detect a second writer.
/// </remarks>
/// <param name="config">The plugin's section. A missing or invalid setting causes a <see cref="ConfigurationException"/>.</param>
internal sealed class FileJournal(Config config) : WriteJournalBase
{
    private readonly FileJournalSettings _settings =
        FileJournalSettings.Of(config.WithFallback(DefaultConfig.GetConfig(FileJournalSettings.Plugin)));

    private readonly Dictionary<string, SegmentedLog> _logs = [];

    /// <summary>Persistence ids whose last write failed. To avoid a gap in the log, their writes fail until the next replay.</summary>
    private readonly Dictionary<string, Exception> _failed = [];

    /// <summary>The last record of each log that a failure has closed. Its files may be gone or older when it is opened again.</summary>
    private readonly Dictionary<string, long> _closedAt = [];
    private readonly ArrayBufferWriter<byte> _records = new(SegmentedLog.UsualBatchBytes);

    /// <summary>The plugin's defaults.</summary>
    public static Config DefaultConfig { get; } =
        ConfigurationFactory.FromResource("AkkaRaft.file-journal.conf", typeof(FileJournal).Assembly);

    // Do not cache this. Akka replaces it when an extension adds configuration, and the old instance lacks new bindings.
    private static Serialization Serializers => Context.System.Serialization;

    /// <inheritdoc />
    protected override bool Receive(object message)
    {
        switch (message)
        {
            case WriteMessages write:
                OnWrite(write);
                return true;
            case ReplayMessages replay:
                OnReplay(replay);
                return true;
            case DeleteMessagesTo delete:
                OnDelete(delete);
                return true;
            case CloseFiles close:
                Close(close.PersistenceId);

                // A repair is about to set the log aside.
                _closedAt.Remove(close.PersistenceId);
                Sender.Tell(Done.Instance);
                return true;
            default:
                return false;
        }
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        foreach (var log in _logs.Values)
        {
            log.Dispose();
        }

        base.PostStop();
    }

    private void OnWrite(WriteMessages write)
    {
        var envelopes = write.Messages.ToList();
        Exception? failure = null;
        var rejections = new Dictionary<AtomicWrite, Exception>(ReferenceEqualityComparer.Instance);

        // An event adapter may throw, and the replies still need the batch.
        var batch = envelopes.OfType<AtomicWrite>().ToList();
        try
        {
            batch = [.. PreparePersistentBatch(envelopes)];
            Append(batch, rejections);
        }
        catch (RecordsRefusedException cause)
        {
            failure = cause;
        }
        catch (Exception cause)
        {
            failure = cause;
            _failed.TryAdd(batch[0].PersistenceId, cause);
            Close(batch[0].PersistenceId);
        }

        WriteReplies.Send(write, batch, failure, rejections);
    }

    /// <summary>Writes a batch as one frame. An atomic write that cannot be serialized is left out, with all its events.</summary>
    private void Append(IReadOnlyList<AtomicWrite> batch, Dictionary<AtomicWrite, Exception> rejections)
    {
        if (batch.Count == 0)
        {
            return;
        }

        if (_failed.TryGetValue(batch[0].PersistenceId, out var earlier))
        {
            throw new IOException($"The previous write failed, and the log has not been replayed since: {earlier.Message}", earlier);
        }

        _records.ResetWrittenCount();
        var accepted = new List<IPersistentRepresentation>(batch.Count);
        foreach (var write in batch)
        {
            var begin = _records.WrittenCount;
            var messages = (IEnumerable<IPersistentRepresentation>)write.Payload;
            try
            {
                foreach (var message in messages)
                {
                    StoredRecord.Write(_records, message, Serializers);
                }

                accepted.AddRange(messages);
            }
            catch (SerializationException cause)
            {
                // Rewind to the start of the rejected write. ResetWrittenCount does not clear the earlier bytes.
                _records.ResetWrittenCount();
                _records.Advance(begin);
                rejections.Add(write, cause);
            }
        }

        if (accepted.Count > 0)
        {
            LogOf(batch[0].PersistenceId).Append(
                accepted[0].SequenceNr, accepted[^1].SequenceNr, accepted.Count, accepted[0].WriterGuid ?? "", _records.WrittenMemory);
        }
    }

    private void OnReplay(ReplayMessages replay)
    {
        try
        {
            var log = LogOf(replay.PersistenceId);
            Replay(log, replay);
            _failed.Remove(replay.PersistenceId);
            replay.PersistentActor.Tell(new RecoverySuccess(log.LastRecord), Self);
        }
        catch (Exception cause)
        {
            Close(replay.PersistenceId);
            replay.PersistentActor.Tell(new ReplayMessagesFailure(cause), Self);
        }
    }

    private void Replay(SegmentedLog log, ReplayMessages replay)
    {
        var from = Math.Max(replay.FromSequenceNr, log.DeletedUpTo + 1);
        if (from > Math.Min(replay.ToSequenceNr, log.LastRecord))
        {
            return;
        }

        var messages = log.Read(from).SelectMany(frame => StoredRecord.Read(frame, replay.PersistenceId, Serializers))
            .SkipWhile(message => message.SequenceNr < from)
            .TakeWhile(message => message.SequenceNr <= replay.ToSequenceNr)
            .Take(int.CreateSaturating(replay.Max));
        foreach (var message in messages.SelectMany(AdaptFromJournal))
        {
            replay.PersistentActor.Tell(new ReplayedMessage(message), ActorRefs.NoSender);
        }
    }

    private void OnDelete(DeleteMessagesTo delete)
    {
        try
        {
            LogOf(delete.PersistenceId).DeleteTo(delete.ToSequenceNr);
            delete.PersistentActor.Tell(new DeleteMessagesSuccess(delete.ToSequenceNr), Self);
        }
        catch (Exception cause)
        {
            Close(delete.PersistenceId);
            delete.PersistentActor.Tell(new DeleteMessagesFailure(cause, delete.ToSequenceNr), Self);
        }
    }

    private SegmentedLog LogOf(string persistenceId)
    {
        if (!_logs.TryGetValue(persistenceId, out var log))
        {
            RequireEarlierRecords(persistenceId);
            log = SegmentedLog.Open(_settings, persistenceId);
            _logs.Add(persistenceId, log);
        }

        return log;
    }

    /// <summary>Throws if a log that a failure has closed has lost records since.</summary>
    /// <remarks>Opening a log creates it if it is missing. The end mark cannot prevent that, because it is gone with its folder.</remarks>
    private void RequireEarlierRecords(string persistenceId)
    {
        if (_closedAt.TryGetValue(persistenceId, out var written))
        {
            var folder = LogFolder.Of(_settings.Directory, persistenceId);
            var found = LogFolder.Files(folder).Length == 0 ? 0 : LogFolder.ScanTail(folder, persistenceId).LastRecord;
            LogFolder.CheckEnd(folder, written, found);
        }
    }

    /// <summary>Closes a log. The next request reopens it and recovers its state from disk.</summary>
    private void Close(string persistenceId)
    {
        if (_logs.Remove(persistenceId, out var log))
        {
            _closedAt[persistenceId] = log.LastRecord;
            log.Dispose();
        }
    }
}
