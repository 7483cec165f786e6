using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>Converts local times to UTC. Otherwise each server would read them in its own time zone.</summary>
internal sealed class UtcDateTimeConverter : JsonConverter<DateTime>
{
    private static readonly JsonConverter<DateTime> Standard = JsonMetadataServices.DateTimeConverter;

    public override DateTime Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => Utc(reader.GetDateTime());

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) => writer.WriteStringValue(Utc(value));

    public override DateTime ReadAsPropertyName(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
        Utc(Standard.ReadAsPropertyName(ref reader, type, options));

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        Standard.WriteAsPropertyName(writer, Utc(value), options);

    private static DateTime Utc(DateTime time) => time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time;
}
