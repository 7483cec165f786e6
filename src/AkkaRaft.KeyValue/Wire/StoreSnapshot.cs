using System.Collections.Immutable;
using System.Text;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Wire;

/// <summary>Streams a captured state: the format version, the data, and a digest that the reader verifies.</summary>
internal sealed record StoreSnapshot(
    byte[] Metadata, VersionedKeys Keys, ImmutableSortedDictionary<long, StoredLease> Leases, string Digest)
    : IStateCapture
{
    /// <summary>The format of snapshots, and of the rules by which the store applies entries.</summary>
    public const byte Format = 3;

    private const int BufferBytes = 64 * 1024;

    public void WriteTo(Stream target)
    {
        using var writer = new BinaryWriter(new BufferedStream(target, BufferBytes), Encoding.UTF8, leaveOpen: true);
        writer.Write(Format);
        writer.Write7BitEncodedInt(Metadata.Length);
        writer.Write(Metadata);
        Numbers(Keys.Changes.First, Keys.Revision, Keys.CompactedRevision, Leases.Count);
        foreach (var (id, lease) in Leases)
        {
            Numbers(id, lease.TimeToLive, lease.ExpiresAt);
        }

        Numbers(Keys.Tree.Count + Keys.Tombstones.Count);
        foreach (var record in Keys.Tree.From(default).Concat(Keys.Tombstones.From(default)))
        {
            Record(record);
        }

        Numbers(Keys.Changes.Count);
        for (var number = Keys.Changes.First; number < Keys.Changes.Next; number++)
        {
            var change = Keys.Changes[number];
            Numbers(change.Revision, (long)change.Kind);
            Record(change.Previous);
        }

        writer.Write(Digest);
        writer.Flush();

        void Record(KeyRecord record)
        {
            writer.Write7BitEncodedInt(record.Length);
            writer.Write(record.Bytes.Span);
            writer.Write(record.Rest);
        }

        void Numbers(params ReadOnlySpan<long> numbers)
        {
            foreach (var number in numbers)
            {
                writer.Write7BitEncodedInt64(number);
            }
        }
    }

    public void Dispose() => Keys.Dispose();

    public static void Read(Stream source, StoreState state)
    {
        using var reader = new BinaryReader(new BufferedStream(source, BufferBytes), Encoding.UTF8, leaveOpen: true);
        try
        {
            var format = reader.ReadByte();
            if (format != Format)
            {
                var writer = format > Format ? "A newer version" : "Another state machine";
                throw new InvalidDataException(
                    $"The state has format {format}, and this program reads format {Format}. {writer} may have written it.");
            }

            Read(reader, state);
        }
        catch (Exception cause) when (cause
            is EndOfStreamException or FormatException or ArgumentException or InvalidProtocolBufferException or IndexOutOfRangeException)
        {
            throw new InvalidDataException($"The state cannot be read: {cause.Message}", cause);
        }
    }

    /// <summary>Reads a length, and that many bytes. They are valid until the buffer is used again.</summary>
    private static ReadOnlyMemory<byte> ReadBytes(BinaryReader reader, ref byte[] buffer)
    {
        var length = reader.Read7BitEncodedInt();
        reader.BaseStream.ReadExactly(buffer.AsSpan(0, Math.Min(length, buffer.Length)));

        // The buffer grows gradually, because a damaged length may be huge.
        while (buffer.Length < length)
        {
            var filled = buffer.Length;
            Array.Resize(ref buffer, (int)Math.Min(length, 2L * filled));
            reader.BaseStream.ReadExactly(buffer.AsSpan(filled));
        }

        return buffer.AsMemory(0, length);
    }

    private static void Read(BinaryReader reader, StoreState state)
    {
        var buffer = new byte[BufferBytes];
        var metadata = StoreMetadata.Parser.ParseFrom(Bytes().Span);
        var keys = new VersionedKeys(firstChange: Number());
        keys.Revision = Number();
        keys.CompactedRevision = Number();
        var leases = new LeaseTable();
        for (var left = Number(); left > 0; left--)
        {
            var id = Number();
            var timeToLive = Number();
            var expiresAt = Number();
            leases.Put(id, new StoredLease(timeToLive, expiresAt));
        }

        keys.LoadInOrder(Records());
        for (var left = Number(); left > 0; left--)
        {
            var revision = Number();
            var kind = (KeyEventKind)Number();
            keys.LoadChange(revision, kind, new KeyRecord(Bytes()));
        }

        state.Reset(metadata, keys, leases);
        var digest = Encoding.ASCII.GetString(Bytes().Span);
        if (digest != state.Digest)
        {
            throw new InvalidDataException($"The restored state has the digest {state.Digest}, but was written with {digest}.");
        }

        long Number() => reader.Read7BitEncodedInt64();

        ReadOnlyMemory<byte> Bytes() => ReadBytes(reader, ref buffer);

        IEnumerable<KeyRecord> Records()
        {
            for (var left = Number(); left > 0; left--)
            {
                var record = new KeyRecord(Bytes());
                leases.Move(record.Key, from: 0, to: record.Head.Lease);
                yield return record;
            }
        }
    }
}
