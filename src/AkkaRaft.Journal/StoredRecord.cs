using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace AkkaRaft.Journal;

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
internal readonly record struct StoredRecord(
    long Number, int SerializerId, string Manifest, string EventManifest, long Timestamp, ReadOnlyMemory<byte> Data)
{
    private const int FixedLength = 28;

    public static IEnumerable<StoredRecord> In(Frame frame)
    {
        var rest = frame.Records;
        for (var left = frame.Count; left > 0; left--)
        {
            yield return ReadNext(ref rest);
        }
    }

    public void Write(ArrayBufferWriter<byte> buffer)
    {
        var manifestLength = Encoding.UTF8.GetByteCount(Manifest);
        var eventManifestLength = Encoding.UTF8.GetByteCount(EventManifest);
        var length = FixedLength + manifestLength + eventManifestLength + Data.Length;
        var span = buffer.GetSpan(length);
        BinaryPrimitives.WriteInt64LittleEndian(span, Number);
        BinaryPrimitives.WriteInt64LittleEndian(span[8..], Timestamp);
        BinaryPrimitives.WriteInt32LittleEndian(span[16..], SerializerId);
        BinaryPrimitives.WriteInt32LittleEndian(span[20..], Data.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(span[24..], checked((ushort)manifestLength));
        BinaryPrimitives.WriteUInt16LittleEndian(span[26..], checked((ushort)eventManifestLength));
        var at = FixedLength;
        at += Encoding.UTF8.GetBytes(Manifest, span[at..]);
        at += Encoding.UTF8.GetBytes(EventManifest, span[at..]);
        Data.Span.CopyTo(span[at..]);
        buffer.Advance(length);
    }

    private static StoredRecord ReadNext(ref ReadOnlyMemory<byte> rest)
    {
        var span = rest.Span;
        var manifestLength = BinaryPrimitives.ReadUInt16LittleEndian(span[24..]);
        var eventManifestLength = BinaryPrimitives.ReadUInt16LittleEndian(span[26..]);
        var dataLength = BinaryPrimitives.ReadInt32LittleEndian(span[20..]);
        var dataAt = FixedLength + manifestLength + eventManifestLength;
        var record = new StoredRecord(
            BinaryPrimitives.ReadInt64LittleEndian(span),
            BinaryPrimitives.ReadInt32LittleEndian(span[16..]),
            Encoding.UTF8.GetString(span.Slice(FixedLength, manifestLength)),
            Encoding.UTF8.GetString(span.Slice(FixedLength + manifestLength, eventManifestLength)),
            BinaryPrimitives.ReadInt64LittleEndian(span[8..]),
            rest.Slice(dataAt, dataLength));
        rest = rest[(dataAt + dataLength)..];
        return record;
    }
}
