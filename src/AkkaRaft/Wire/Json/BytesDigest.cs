using System.IO.Compression;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text.Json;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Hashes a snapshot whose format only the state machine knows. The hash ignores order, because any part may be an unordered dictionary.
/// JSON is hashed by its structure, gzip by its decompressed content, and any other format by how often each byte value occurs. As
/// in <see cref="ValueDigest"/>, a member of a JSON snapshot counts only once it is set.
/// </summary>
internal sealed class BytesDigest : ForwardStream
{
    private const int MaxJsonBytes = 64 << 20;
    private const byte Gzip = 0x1f;

    private readonly long[] _counts = new long[256];
    private MemoryStream? _content = new();

    public static UInt128 Of(Action<Stream> write)
    {
        using var digest = new BytesDigest();
        write(digest);
        try
        {
            switch (digest._content?.ToArray())
            {
                case [Gzip, 0x8b, ..] compressed:
                    using (var content = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress))
                    {
                        return Of(content.CopyTo);
                    }

                case { } json:
                    using (var document = JsonDocument.Parse(json))
                    {
                        return OfSnapshot(document.RootElement);
                    }
            }
        }
        catch (Exception cause) when (cause is JsonException or InvalidDataException)
        {
            // The first bytes looked like JSON or gzip, but the data is neither. Fall back to the byte counts.
        }

        return XxHash128.HashToUInt128(MemoryMarshal.AsBytes(digest._counts.AsSpan()));
    }

    public static UInt128 Of(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject()
            .Aggregate(UInt128.Zero, (sum, member) => sum + ValueDigest.Combine(ValueDigest.Of(member.Name), Of(member.Value))),
        JsonValueKind.Array => json.EnumerateArray().Aggregate(UInt128.One, (sum, item) => sum + ValueDigest.Combine(1, Of(item))),
        _ => XxHash128.HashToUInt128(JsonMarshal.GetRawUtf8Value(json)),
    };

    /// <remarks>An object may be a dictionary. A key whose value is null, zero or empty is then ignored too.</remarks>
    private static UInt128 OfSnapshot(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().Aggregate(UInt128.Zero, (sum, member) =>
            OfSnapshot(member.Value) is var hash && hash == 0 ? sum : sum + ValueDigest.Combine(ValueDigest.Of(member.Name), hash)),
        JsonValueKind.Array => json.EnumerateArray().Aggregate(UInt128.Zero, (sum, item) => sum + ValueDigest.Combine(1, OfSnapshot(item))),
        JsonValueKind.Null or JsonValueKind.False => 0,
        _ => JsonMarshal.GetRawUtf8Value(json) is [(byte)'0'] or [(byte)'"', (byte)'"'] ? 0 : Of(json),
    };

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        foreach (var value in buffer)
        {
            _counts[value]++;
        }

        _content?.Write(buffer);
        if (_content is { Length: > 0 } && _content.GetBuffer()[0] is not Gzip and var first
            && (first is not ((byte)'{' or (byte)'[') || _content.Length > MaxJsonBytes))
        {
            _content = null;
        }
    }
}
