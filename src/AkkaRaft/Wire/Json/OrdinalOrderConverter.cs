using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaRaft.Wire.Json;

/// <summary>Reads sorted collections of strings in ordinal order. Otherwise each server would sort them by its own culture.</summary>
internal sealed class OrdinalOrderConverter : JsonConverterFactory
{
    /// <summary>
    /// The deepest nesting at which a sorted dictionary can be written. Each level calls the serializer again. That takes much more stack,
    /// above all when an exception passes through.
    /// </summary>
    private const int MaxMapDepth = 2000;

    private static readonly Type[] Sorted =
    [
        typeof(SortedDictionary<,>), typeof(SortedList<,>), typeof(ImmutableSortedDictionary<,>), typeof(SortedSet<>),
        typeof(ImmutableSortedSet<>),
    ];

    public static bool Handles(Type type) =>
        type.IsGenericType && Sorted.Contains(type.GetGenericTypeDefinition()) && type.GenericTypeArguments[0] == typeof(string);

    public override bool CanConvert(Type type) => Handles(type);

    public override JsonConverter CreateConverter(Type type, JsonSerializerOptions options) => (JsonConverter)Activator.CreateInstance(
        type.GenericTypeArguments is [_, var value] ? typeof(Map<,>).MakeGenericType(type, value) : typeof(Set<>).MakeGenericType(type))!;

    private static JsonConverter<string> StringsOf(JsonSerializerOptions options) =>
        (JsonConverter<string>)options.GetConverter(typeof(string));

    private sealed class Map<T, TValue> : JsonConverter<T>
        where T : IReadOnlyDictionary<string, TValue>
    {
        public override T Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options)
        {
            var keys = StringsOf(options);
            var items = new Dictionary<string, TValue>();
            while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
            {
                var key = keys.ReadAsPropertyName(ref reader, typeof(string), options);
                items.Add(key, JsonSerializer.Deserialize<TValue>(ref reader, options)!);
            }

            return (T)(type == typeof(ImmutableSortedDictionary<string, TValue>)
                ? items.ToImmutableSortedDictionary(StringComparer.Ordinal)
                : Activator.CreateInstance(type, items, StringComparer.Ordinal)!);
        }

        public override void Write(Utf8JsonWriter writer, T items, JsonSerializerOptions options)
        {
            if (writer.CurrentDepth > MaxMapDepth)
            {
                throw new JsonException($"A {JsonShape.NameOf(typeof(T))} is nested more than {MaxMapDepth} levels deep.");
            }

            var keys = StringsOf(options);
            writer.WriteStartObject();
            foreach (var (key, value) in items)
            {
                keys.WriteAsPropertyName(writer, key, options);
                JsonSerializer.Serialize(writer, value, options);
            }

            writer.WriteEndObject();
        }
    }

    private sealed class Set<T> : JsonConverter<T>
        where T : IEnumerable<string>
    {
        public override T Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options)
        {
            var items = new SortedSet<string>(StringComparer.Ordinal);
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                items.Add(StringsOf(options).Read(ref reader, typeof(string), options)!);
            }

            return items is T mutable ? mutable : (T)(object)items.ToImmutableSortedSet(StringComparer.Ordinal);
        }

        public override void Write(Utf8JsonWriter writer, T items, JsonSerializerOptions options)
        {
            writer.WriteStartArray();
            foreach (var item in items)
            {
                JsonSerializer.Serialize(writer, item, options);
            }

            writer.WriteEndArray();
        }
    }
}
