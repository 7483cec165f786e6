using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue;

/// <summary>
/// A key or a value of the store: any bytes, compared byte by byte. Text is stored as UTF-8. Reading other bytes as text throws
/// <see cref="ValueNotTextException"/>; no character is ever replaced.
/// </summary>
[JsonConverter(typeof(Base64Converter))]
public sealed class ValueBytes : IEquatable<ValueBytes>, IPipedResult
{
    /// <summary>The empty value.</summary>
    public static readonly ValueBytes Empty = new(ReadOnlyMemory<byte>.Empty);

    /// <summary>Creates a value from bytes.</summary>
    /// <param name="bytes">The bytes. They are not copied, so they must not change afterwards.</param>
    public ValueBytes(ReadOnlyMemory<byte> bytes) => Memory = bytes;

    /// <summary>Creates a value from text.</summary>
    /// <exception cref="ArgumentException">The text has an unpaired surrogate, which UTF-8 cannot encode.</exception>
    public ValueBytes(string text) => Memory = EncodeStrictly(text);

    /// <summary>The bytes.</summary>
    public ReadOnlyMemory<byte> Memory { get; }

    /// <summary>The bytes.</summary>
    public ReadOnlySpan<byte> Span => Memory.Span;

    /// <summary>The length in bytes.</summary>
    public int Length => Memory.Length;

    /// <summary>Whether the bytes are UTF-8.</summary>
    public bool IsText => Utf8.IsValid(Span);

    /// <summary>The text.</summary>
    /// <exception cref="ValueNotTextException">The bytes are not UTF-8.</exception>
    public string Text => TryGetText(out var text) ? text : throw new ValueNotTextException(Length);

    /// <summary>Compares bytes.</summary>
    public static bool operator ==(ValueBytes? left, ValueBytes? right) => left is null ? right is null : left.Equals(right);

    /// <summary>Compares bytes.</summary>
    public static bool operator !=(ValueBytes? left, ValueBytes? right) => !(left == right);

    /// <summary>Encodes text as UTF-8; null stays null.</summary>
    [return: NotNullIfNotNull(nameof(text))]
    public static implicit operator ValueBytes?(string? text) => text is null ? null : new ValueBytes(text);

    /// <summary>Wraps bytes without copying them; null stays null.</summary>
    [return: NotNullIfNotNull(nameof(bytes))]
    public static implicit operator ValueBytes?(byte[]? bytes) => bytes is null ? null : new ValueBytes(bytes.AsMemory());

    /// <summary>Wraps bytes without copying them.</summary>
    public static implicit operator ValueBytes(ReadOnlyMemory<byte> bytes) => new(bytes);

    /// <summary>Reads the value as text.</summary>
    /// <returns>Whether the bytes are UTF-8.</returns>
    public bool TryGetText([NotNullWhen(true)] out string? text)
    {
        text = IsText ? Encoding.UTF8.GetString(Span) : null;
        return text is not null;
    }

    /// <summary>Copies the bytes.</summary>
    public byte[] ToArray() => Memory.ToArray();

    /// <inheritdoc />
    public bool Equals(ValueBytes? other) => other is not null && Span.SequenceEqual(other.Span);

    /// <inheritdoc />
    public override bool Equals(object? obj) => Equals(obj as ValueBytes);

    /// <inheritdoc />
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Span);
        return hash.ToHashCode();
    }

    /// <summary>For display: the text, or <c>base64</c> followed by the encoded bytes.</summary>
    public override string ToString() => TryGetText(out var text) ? text : $"base64 {Convert.ToBase64String(Span)}";

    internal static ValueBytes Of(ByteString bytes) => bytes.IsEmpty ? Empty : new ValueBytes(bytes.Memory);

    internal ByteString ToByteString() => UnsafeByteOperations.UnsafeWrap(Memory);

    /// <summary>Rejects unpaired surrogates, which .NET would silently replace with U+FFFD.</summary>
    private static byte[] EncodeStrictly(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        try
        {
            return StoredText.StrictUtf8.GetBytes(text);
        }
        catch (EncoderFallbackException cause)
        {
            throw new ArgumentException(
                $"The string is not text: character {cause.Index + 1} is half a surrogate pair. Pass bytes instead.", nameof(text), cause);
        }
    }

    private sealed class Base64Converter : JsonConverter<ValueBytes>
    {
        public override ValueBytes Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetBytesFromBase64();

        public override void Write(Utf8JsonWriter writer, ValueBytes value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(value.Span);
    }
}
