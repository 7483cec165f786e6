using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaRaft.Wire.Json;

/// <summary>Stores any character. System.Text.Json would replace a surrogate with U+FFFD.</summary>
internal sealed class AnyCharConverter : JsonConverter<char>
{
    public override char Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
        reader.GetString() is { } stored && AnyStringConverter.Decode(stored) is [var only]
            ? only
            : throw new JsonException("One character is expected.");

    public override void Write(Utf8JsonWriter writer, char value, JsonSerializerOptions options) =>
        writer.WriteStringValue(AnyStringConverter.Encode(value.ToString()));

    public override char ReadAsPropertyName(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
        Read(ref reader, type, options);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, char value, JsonSerializerOptions options) =>
        writer.WritePropertyName(AnyStringConverter.Encode(value.ToString()));
}
