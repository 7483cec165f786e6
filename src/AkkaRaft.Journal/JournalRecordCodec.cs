using System.Buffers;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace AkkaRaft.Journal;

internal sealed class JournalRecordCodec(ActorSystem system)
{
    public void Write(ArrayBufferWriter<byte> buffer, IPersistentRepresentation message)
    {
        if (message.Payload is Tagged)
        {
            throw new SerializationException("Tags cannot be written: this journal has no queries by tag. Write the event without them.");
        }

        var (serializerId, manifest, data) = Serialize(message.Payload);
        var eventManifest = message.Manifest ?? "";
        if (Math.Max(Encoding.UTF8.GetByteCount(manifest), Encoding.UTF8.GetByteCount(eventManifest)) > ushort.MaxValue)
        {
            throw new SerializationException($"A manifest of {message.Payload.GetType()} is longer than {ushort.MaxValue} bytes.");
        }

        // Akka.Persistence expects the plugin to set the timestamp.
        new StoredRecord(message.SequenceNr, serializerId, manifest, eventManifest, DateTime.UtcNow.Ticks, data).Write(buffer);
    }

    public IEnumerable<Persistent> Read(Frame frame, string persistenceId)
    {
        foreach (var record in StoredRecord.In(frame))
        {
            var payload = Deserialize(record);
            yield return new Persistent(
                payload,
                record.Number,
                persistenceId,
                record.EventManifest,
                writerGuid: frame.Writer,
                timestamp: record.Timestamp);
        }
    }

    private (int SerializerId, string Manifest, byte[] Data) Serialize(object payload)
    {
        try
        {
            var serializer = system.Serialization.FindSerializerFor(payload);
            var manifest = Akka.Serialization.Serialization.ManifestFor(serializer, payload);
            return (serializer.Identifier, manifest, system.Serialization.Serialize(payload));
        }
        catch (Exception cause) when (cause is not SerializationException)
        {
            throw new SerializationException($"{payload.GetType()} cannot be serialized: {cause.Message}", cause);
        }
    }

    private object Deserialize(StoredRecord record)
    {
        try
        {
            return system.Serialization.Deserialize(record.Data.ToArray(), record.SerializerId, record.Manifest);
        }
        catch (Exception cause) when (cause is not SerializationException)
        {
            throw new SerializationException(
                $"A record of serializer {record.SerializerId}, '{record.Manifest}', cannot be read: {cause.Message}", cause);
        }
    }
}
