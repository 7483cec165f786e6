using System.Runtime.InteropServices;

namespace AkkaRaft.KeyValue.Store;

/// <summary>A view of an entry in the undo log. Its head is followed by the replaced version, or by its number in <c>Retired</c>.</summary>
internal readonly record struct KeyChange(ReadOnlyMemory<byte> Bytes, RetiredRecords Retired)
{
    public const int HeadBytes = (2 * sizeof(long)) + 1;

    /// <summary>The flag of a change whose replaced version is in <c>Retired</c>. This bit shares a byte with the kind.</summary>
    private const int IsRetired = 0x80;

    /// <summary>The position of the next change of the same key, or 0 if there is none yet.</summary>
    public long NextChange => MemoryMarshal.Read<long>(Bytes.Span);

    public long Revision => MemoryMarshal.Read<long>(Bytes.Span[sizeof(long)..]);

    public KeyEventKind Kind => (KeyEventKind)(Bytes.Span[HeadBytes - 1] & ~IsRetired);

    public long? RetiredNumber => (Bytes.Span[HeadBytes - 1] & IsRetired) != 0 ? MemoryMarshal.Read<long>(Bytes.Span[HeadBytes..]) : null;

    /// <summary>The size that counts toward the limit. It is the same on all servers, wherever they keep the version.</summary>
    public int SizeBytes => HeadBytes + Previous.Length;

    /// <summary>The replaced version, or only the key if there was none.</summary>
    public KeyRecord Previous => RetiredNumber is { } number ? Retired[number] : new KeyRecord(Bytes[HeadBytes..]);

    public static void Fill(Span<byte> bytes, long revision, KeyEventKind kind, KeyRecord previous)
    {
        FillHead(bytes, revision, (byte)kind);
        previous.Bytes.Span.CopyTo(bytes[HeadBytes..]);
    }

    public static void FillRetired(Span<byte> bytes, long revision, KeyEventKind kind, long retiredNumber)
    {
        FillHead(bytes, revision, (byte)((byte)kind | IsRetired));
        MemoryMarshal.Write(bytes[HeadBytes..], retiredNumber);
    }

    /// <summary>Sets <see cref="NextChange"/>.</summary>
    public void Link(long nextChange) => MemoryMarshal.Write(MemoryMarshal.AsMemory(Bytes).Span, nextChange);

    private static void FillHead(Span<byte> bytes, long revision, byte kind)
    {
        MemoryMarshal.Write(bytes, 0L);
        MemoryMarshal.Write(bytes[sizeof(long)..], revision);
        bytes[HeadBytes - 1] = kind;
    }
}
