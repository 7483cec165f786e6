using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Stores any string. JSON cannot hold an unpaired surrogate, so such a string is written as a prefix and its UTF-16 code units in
/// hexadecimal. A string that happens to begin with the prefix is written in the same way.
/// </summary>
internal sealed class AnyStringConverter : JsonConverter<string>
{
    private const string Prefix = "\uffffutf16:";

    public override string? Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
        reader.GetString() is { } stored ? Decode(stored) : null;

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WriteStringValue(Encode(value));

    public override string ReadAsPropertyName(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
        Decode(reader.GetString()!);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WritePropertyName(Encode(value));

    public static string Encode(string text)
    {
        if (!HasUnpairedSurrogate(text) && !text.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return text;
        }

        var bytes = new byte[text.Length * sizeof(char)];
        for (var i = 0; i < text.Length; i++)
        {
            BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(i * sizeof(char)), text[i]);
        }

        return Prefix + Convert.ToHexStringLower(bytes);
    }

    public static string Decode(string stored)
    {
        if (!stored.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return stored;
        }

        var bytes = Convert.FromHexString(stored.AsSpan(Prefix.Length));
        var text = new char[bytes.Length / sizeof(char)];
        for (var i = 0; i < text.Length; i++)
        {
            text[i] = (char)BinaryPrimitives.ReadUInt16BigEndian(bytes.AsSpan(i * sizeof(char)));
        }

        return new string(text);
    }

    private static bool HasUnpairedSurrogate(ReadOnlySpan<char> text)
    {
        while (text.IndexOfAnyInRange('\ud800', '\udfff') is >= 0 and var at)
        {
            if (at + 1 == text.Length || !char.IsSurrogatePair(text[at], text[at + 1]))
            {
                return true;
            }

            text = text[(at + 2)..];
        }

        return false;
    }
}
