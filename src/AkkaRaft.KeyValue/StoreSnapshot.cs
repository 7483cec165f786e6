using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;

namespace AkkaRaft.KeyValue;

/// <summary>Streams a captured state: the format version, the data, and a digest that the reader verifies.</summary>
internal sealed record StoreSnapshot(
    long Revision,
    long RevisionOffset,
    TimeSpan Now,
    CopyOnWriteTree<string, byte[], OrdinalOrder> Items,
    CopyOnWriteTree<long, StoredLease, NumericOrder> Leases,
    WatchHistory History,
    UInt128 Digest,
    Lazy<int> Release) : IStateCapture
{
    private const byte Format = 1;
    private const int BufferBytes = 64 * 1024;
    private const int DigestBytes = 16;

    public void WriteTo(Stream target)
    {
        using var writer = new BinaryWriter(new BufferedStream(target, BufferBytes), Encoding.UTF8, leaveOpen: true);
        writer.Write(Format);
        WriteNumbers(writer, Revision, RevisionOffset, Now.Ticks, Leases.Count);
        foreach (var (id, lease) in Leases.From(long.MinValue))
        {
            WriteNumbers(writer, id, lease.TimeToLive.Ticks);
            writer.Write(lease.ExpiresAt is not null);
            WriteNumbers(writer, lease.ExpiresAt is { } at ? [at.Ticks] : []);
        }

        WriteNumbers(writer, Items.Count);
        foreach (var (key, record) in Items.From(""))
        {
            WriteItem(writer, key, new KeyItem(record));
        }

        WriteNumbers(writer, History.First, History.CompactedRevision, History.Count);
        for (var number = History.First; number < History.Next; number++)
        {
            var stored = History.At(number);
            writer.Write((byte)stored.Kind);
            if (stored.Item is { } item)
            {
                WriteItem(writer, stored.Key, item);
            }
            else
            {
                writer.Write(stored.Key);
                WriteNumbers(writer, stored.Revision);
            }
        }

        Span<byte> digest = stackalloc byte[DigestBytes];
        BinaryPrimitives.WriteUInt128LittleEndian(digest, Digest);
        writer.Write(digest);
        writer.Flush();
    }

    public void Dispose() => _ = Release.Value;

    public static void Read(Stream source, KeyValueStore store)
    {
        using var reader = new BinaryReader(new BufferedStream(source, BufferBytes), Encoding.UTF8, leaveOpen: true);
        try
        {
            var format = reader.ReadByte();
            if (format != Format)
            {
                throw new InvalidDataException($"The state has format {format}, and this program reads format {Format}."
                    + " A newer version of the program may have written it.");
            }

            store.Reset(revision: Number(), revisionOffset: Number(), now: Time());
            for (var left = Number(); left > 0; left--)
            {
                store.Leases.Put(id: Number(), new StoredLease(TimeToLive: Time(), ExpiresAt: reader.ReadBoolean() ? Time() : null));
            }

            for (var left = Number(); left > 0; left--)
            {
                var (key, record) = (reader.ReadString(), Record());
                store.Items.Slot(key) = record;
                store.Track(key, new KeyItem(record), formerLease: 0);
            }

            store.History.Reset(first: Number(), compactedRevision: Number());
            for (var left = Number(); left > 0; left--)
            {
                var (kind, key) = ((KeyEventKind)reader.ReadByte(), reader.ReadString());
                KeyItem? item = kind == KeyEventKind.Set ? new KeyItem(Record()) : null;
                store.History.Add(new StoredEvent(kind, item?.Head.ModRevision ?? Number(), key, item), isCaptured: false);
            }

            var digest = BinaryPrimitives.ReadUInt128LittleEndian(reader.ReadBytes(DigestBytes));
            if (digest != store.Hash)
            {
                throw new InvalidDataException($"The restored state has the digest {store.Hash:x32}, but was written with {digest:x32}.");
            }
        }
        catch (Exception cause) when (cause is EndOfStreamException or FormatException or ArgumentException)
        {
            throw new InvalidDataException($"The state cannot be read: {cause.Message}", cause);
        }

        long Number() => reader.Read7BitEncodedInt64();
        TimeSpan Time() => TimeSpan.FromTicks(Number());
        byte[] Record()
        {
            var record = ReadValueAfterHead(reader);
            MemoryMarshal.Write(record, new KeyHead(CreateRevision: Number(), ModRevision: Number(), Version: Number(), Lease: Number()));
            return record;
        }
    }

    /// <summary>Grows the buffer gradually, because a damaged length may be huge.</summary>
    private static byte[] ReadValueAfterHead(BinaryReader reader)
    {
        var valueLength = reader.Read7BitEncodedInt();
        ArgumentOutOfRangeException.ThrowIfNegative(valueLength);
        var (record, length) = (Array.Empty<byte>(), KeyHead.Size + (long)valueLength);
        for (var at = KeyHead.Size; record.Length < length; at = record.Length)
        {
            Array.Resize(ref record, (int)Math.Min(length, Math.Max(BufferBytes, 2L * at)));
            reader.BaseStream.ReadExactly(record.AsSpan(at));
        }

        return record;
    }

    private static void WriteItem(BinaryWriter writer, string key, KeyItem item)
    {
        writer.Write(key);
        writer.Write7BitEncodedInt(item.Value.Length);
        writer.Write(item.Value);
        WriteNumbers(writer, item.Head.CreateRevision, item.Head.ModRevision, item.Head.Version, item.Head.Lease);
    }

    private static void WriteNumbers(BinaryWriter writer, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            writer.Write7BitEncodedInt64(number);
        }
    }
}
