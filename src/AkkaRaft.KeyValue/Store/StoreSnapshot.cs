using System.Collections.Immutable;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Streams a captured state: the format version, the data, and a digest that the reader verifies.</summary>
internal sealed record StoreSnapshot(
    byte[] Metadata, VersionedKeys Keys, ImmutableSortedDictionary<long, StoredLease> Leases, string Digest)
    : IStateCapture
{
    /// <summary>The format of snapshots, and of the rules by which the store applies entries.</summary>
    public const byte Format = 3;

    /// <summary>It has the same layout, but holds tokens and the keys of passwords.</summary>
    private const byte FormatWithSecrets = 2;
    private const int BufferBytes = 64 * 1024;

    public static UInt128 HashOf(params ReadOnlySpan<long> numbers) => XxHash128.HashToUInt128(MemoryMarshal.AsBytes(numbers));

    public void WriteTo(Stream target)
    {
        using var writer = new BinaryWriter(new BufferedStream(target, BufferBytes), Encoding.UTF8, leaveOpen: true);
        writer.Write(Format);
        Bytes(Metadata);
        Numbers(Keys.Changes.First, Keys.Revision, Keys.CompactedRevision, Leases.Count);
        foreach (var (id, lease) in Leases)
        {
            Numbers(id, lease.TimeToLive, lease.ExpiresAt);
        }

        Numbers(Keys.Tree.Count + Keys.Tombstones.Count);
        foreach (var record in Keys.Tree.From(default).Concat(Keys.Tombstones.From(default)))
        {
            Bytes(record);
        }

        Numbers(Keys.Changes.Next - Keys.Changes.First);
        for (var number = Keys.Changes.First; number < Keys.Changes.Next; number++)
        {
            var change = Keys.ChangeAt(number);
            Numbers(change.Revision, (long)change.Kind);
            Bytes(change.Previous.Bytes.Span);
        }

        writer.Write(Digest);
        writer.Flush();

        void Bytes(ReadOnlySpan<byte> bytes)
        {
            writer.Write7BitEncodedInt(bytes.Length);
            writer.Write(bytes);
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

    public static void Read(Stream source, KeyValueStore store)
    {
        using var reader = new BinaryReader(new BufferedStream(source, BufferBytes), Encoding.UTF8, leaveOpen: true);
        try
        {
            var format = reader.ReadByte();
            if (format is not (Format or FormatWithSecrets))
            {
                var advice = format > Format
                    ? "A newer version may have written it."
                    : $"Restore it with a version that writes format {FormatWithSecrets}, and take a backup there.";
                throw new InvalidDataException(
                    $"The state has format {format}, and this program reads formats {FormatWithSecrets} and {Format}. {advice}");
            }

            Read(reader, store);
            if (format == FormatWithSecrets)
            {
                Upgrade(store);
            }
        }
        catch (Exception cause) when (cause
            is EndOfStreamException or FormatException or ArgumentException or InvalidProtocolBufferException or IndexOutOfRangeException)
        {
            throw new InvalidDataException($"The state cannot be read: {cause.Message}", cause);
        }
    }

    /// <summary>Grows the buffer gradually, because a damaged length may be huge.</summary>
    public static byte[] ReadBytes(BinaryReader reader)
    {
        var (bytes, length) = (Array.Empty<byte>(), reader.Read7BitEncodedInt());
        for (var at = 0; at < length; at = bytes.Length)
        {
            Array.Resize(ref bytes, (int)Math.Min(length, Math.Max(BufferBytes, 2L * at)));
            reader.BaseStream.ReadExactly(bytes.AsSpan(at));
        }

        return bytes;
    }

    /// <summary>Ends all logins, replaces the keys of passwords with verifiers, and adds the limits that format 2 lacks.</summary>
    private static void Upgrade(KeyValueStore store)
    {
        var metadata = StoreMetadata.Parser.WithDiscardUnknownFields(true).ParseFrom(store.Metadata.ToByteArray());
        metadata.Auth.Tokens.Clear();
        foreach (var password in metadata.Auth.Users.Values.Select(user => user.Password).OfType<PasswordHash>())
        {
            password.Verifier = Passwords.VerifierOf(password.Verifier);
        }

        var defaults = new KeyValueLimits();
        metadata.Limits.MaxKeysPerWrite = defaults.MaxKeysPerWrite;
        metadata.Limits.MaxTokens = defaults.MaxTokens;
        metadata.Limits.MaxAuthEntries = defaults.MaxAuthEntries;
        store.Use(metadata);
    }

    private static void Read(BinaryReader reader, KeyValueStore store)
    {
        var metadata = StoreMetadata.Parser.ParseFrom(ReadBytes(reader));
        store.Reset(metadata, new VersionedKeys(firstChange: Number()) { Revision = Number(), CompactedRevision = Number() });
        for (var left = Number(); left > 0; left--)
        {
            store.Leases.Put(id: Number(), new StoredLease(TimeToLive: Number(), ExpiresAt: Number()));
        }

        for (var left = Number(); left > 0; left--)
        {
            var record = ReadBytes(reader);
            store.Keys.Load(record);
            store.Leases.Move(KeyRecord.KeyOf(record), from: 0, to: new KeyRecord(record).Head.Lease);
        }

        for (var left = Number(); left > 0; left--)
        {
            store.Keys.LoadChange(revision: Number(), (KeyEventKind)Number(), new KeyRecord(ReadBytes(reader)));
        }

        if (Encoding.ASCII.GetString(ReadBytes(reader)) is var digest && digest != store.Digest)
        {
            throw new InvalidDataException($"The restored state has the digest {store.Digest}, but was written with {digest}.");
        }

        long Number() => reader.Read7BitEncodedInt64();
    }
}
