using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Text;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;

namespace AkkaRaft.Journal.Files;

/// <summary>
/// The layout of a record in a frame.
/// <code>
/// offset  bytes
///      0      8  the record's number
///      8      8  time of writing, in ticks since the year 1
///     16      4  id of the event's serializer
///     20      4  length of the event
///     24      2  length of the serializer's manifest
///     26      2  length of the event's manifest
///     28      -  the serializer's manifest and the event's manifest, UTF-8; the event
/// </code>
/// </summary>
internal static class StoredRecord
{
    private const int FixedLength = 28;

    public static void Write(ArrayBufferWriter<byte> buffer, IPersistentRepresentation message, Serialization serialization)
    {
        if (message.Payload is Tagged)
        {
            throw new SerializationException("This journal does not support tags. Write the event without them.");
        }

        var (serializerId, manifest, data) = Serialize(message.Payload, serialization);
        var manifestLength = Encoding.UTF8.GetByteCount(manifest);
        var eventManifestLength = Encoding.UTF8.GetByteCount(message.Manifest ?? "");
        if (Math.Max(manifestLength, eventManifestLength) > ushort.MaxValue)
        {
            throw new SerializationException($"A manifest of {message.Payload.GetType()} is longer than {ushort.MaxValue} bytes.");
        }

        var dataAt = FixedLength + manifestLength + eventManifestLength;
        var span = buffer.GetSpan(dataAt + data.Length);
        BinaryPrimitives.WriteInt64LittleEndian(span, message.SequenceNr);

        // Akka.Persistence expects the plugin to set the timestamp.
        BinaryPrimitives.WriteInt64LittleEndian(span[8..], DateTime.UtcNow.Ticks);
        BinaryPrimitives.WriteInt32LittleEndian(span[16..], serializerId);
        BinaryPrimitives.WriteInt32LittleEndian(span[20..], data.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(span[24..], (ushort)manifestLength);
        BinaryPrimitives.WriteUInt16LittleEndian(span[26..], (ushort)eventManifestLength);
        Encoding.UTF8.GetBytes(manifest, span[FixedLength..]);
        Encoding.UTF8.GetBytes(message.Manifest, span[(FixedLength + manifestLength)..]);
        data.CopyTo(span[dataAt..]);
        buffer.Advance(dataAt + data.Length);
    }

    public static IEnumerable<Persistent> Read(Frame frame, string persistenceId, Serialization serialization)
    {
        var rest = frame.Records;
        for (var left = frame.Count; left > 0; left--)
        {
            var span = rest.Span;
            var eventManifestAt = FixedLength + BinaryPrimitives.ReadUInt16LittleEndian(span[24..]);
            var dataAt = eventManifestAt + BinaryPrimitives.ReadUInt16LittleEndian(span[26..]);
            var data = span.Slice(dataAt, BinaryPrimitives.ReadInt32LittleEndian(span[20..])).ToArray();
            var manifest = Encoding.UTF8.GetString(span[FixedLength..eventManifestAt]);
            rest = rest[(dataAt + data.Length)..];
            yield return new Persistent(
                Deserialize(data, BinaryPrimitives.ReadInt32LittleEndian(span[16..]), manifest, serialization),
                sequenceNr: BinaryPrimitives.ReadInt64LittleEndian(span),
                persistenceId,
                manifest: Encoding.UTF8.GetString(span[eventManifestAt..dataAt]),
                writerGuid: frame.Writer,
                timestamp: BinaryPrimitives.ReadInt64LittleEndian(span[8..]));
        }
    }

    private static (int SerializerId, string Manifest, byte[] Data) Serialize(object payload, Serialization serialization)
    {
        try
        {
            var serializer = serialization.FindSerializerFor(payload);
            return (serializer.Identifier, Serialization.ManifestFor(serializer, payload), serialization.Serialize(payload));
        }
        catch (Exception cause) when (cause is not SerializationException)
        {
            throw new SerializationException($"{payload.GetType()} cannot be serialized: {cause.Message}", cause);
        }
    }

    private static object Deserialize(byte[] data, int serializer, string manifest, Serialization serialization)
    {
        try
        {
            return serialization.Deserialize(data, serializer, manifest);
        }
        catch (Exception cause) when (cause is not SerializationException)
        {
            throw new SerializationException($"Serializer {serializer} cannot read a record of type '{manifest}': {cause.Message}", cause);
        }
    }
}
