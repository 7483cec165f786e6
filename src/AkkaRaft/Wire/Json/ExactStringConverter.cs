using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaRaft.Messages;

namespace AkkaRaft.Wire.Json;

/// <summary>Refuses unpaired surrogates, which System.Text.Json replaces with U+FFFD.</summary>
internal sealed class ExactStringConverter : JsonConverter<string>
{
    public override string? Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(Valid(value));

    public override string ReadAsPropertyName(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => reader.GetString()!;

    public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
        writer.WritePropertyName(Valid(value));

    private static string Valid(string text)
    {
        _ = StoredText.StrictUtf8.GetByteCount(text);
        return text;
    }
}
