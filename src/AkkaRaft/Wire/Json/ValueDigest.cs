using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Hashes the parts of a value that are serialized to JSON. The hash ignores the order of dictionaries, sets and properties. It also
/// ignores properties that are null, zero or empty, so adding a property does not change the hash until the property is set. The hash of
/// a state also ignores a property that has its <see cref="InitialValues"/>. Rows store their hashes, so theirs must stay as it is.
/// </summary>
internal static class ValueDigest
{
    /// <summary>The length of the longest <see cref="long"/>, with its sign.</summary>
    private const int MaxDigits = 20;

    private static readonly ConcurrentDictionary<Type, bool> Sets = new();

    private static readonly ConcurrentDictionary<Type, Shape> Shapes = new();

    public static UInt128 Of(object? value, Type declared) => DeepStack.Run(() => Of(value, declared, new Walk(IsOfState: true)));

    /// <summary>Hashes a value on this thread, which is much quicker. The caller must know that the value is not nested deeply.</summary>
    public static UInt128 OfShallow(object value, Type declared) => Of(value, declared, new Walk(IsOfState: false));

    public static UInt128 Combine(UInt128 first, UInt128 second) => XxHash128.HashToUInt128(MemoryMarshal.AsBytes([first, second]));

    public static UInt128 Of(string text) => text.Length == 0 ? 0 : XxHash128.HashToUInt128(MemoryMarshal.AsBytes(text.AsSpan()));

    private static UInt128 Of(object? value, Type declared, Walk walk)
    {
        switch (value)
        {
            case null or false or 0m:
                return 0;
            case string text:
                return Of(text);
            case int or long:
                return OfInteger(Convert.ToInt64(value, CultureInfo.InvariantCulture));
            case decimal number:
                return Of(number.ToString("G29", CultureInfo.InvariantCulture));
            case DateTimeOffset time:
                return (ulong)time.UtcTicks;
            case not null when walk.Depth > DeepStack.MaxDepth:
                throw new SerializationException($"{JsonShape.NameOf(declared)} is nested more than {DeepStack.MaxDepth} levels deep.");
        }

        var shape = ShapeOf(declared);
        var info = shape.Info;
        if (info.Kind == JsonTypeInfoKind.Object)
        {
            return OfObject(value, shape, walk.Deeper);
        }

        var element = OrdinalOrderConverter.Handles(info.Type) ? info.Type.GenericTypeArguments[^1] : info.ElementType;
        return element is not null && value is IEnumerable items ? OfCollection(items, element, walk.Deeper) : OfJson(value, info);
    }

    /// <summary>Gives the same hash as <see cref="OfJson"/>, without the cost of the serializer.</summary>
    private static UInt128 OfInteger(long number)
    {
        Span<byte> digits = stackalloc byte[MaxDigits];
        number.TryFormat(digits, out var length, provider: CultureInfo.InvariantCulture);
        return number == 0 ? 0 : XxHash128.HashToUInt128(digits[..length]);
    }

    private static UInt128 OfJson(object value, JsonTypeInfo info) =>
        JsonSerializer.SerializeToUtf8Bytes(value, info) is not [(byte)'0'] and var json ? XxHash128.HashToUInt128(json) : 0;

    private static Shape ShapeOf(Type type) =>
        Shapes.GetOrAdd(type, static each => new Shape(RaftJson.Digests.GetTypeInfo(Nullable.GetUnderlyingType(each) ?? each)));

    private static UInt128 OfObject(object value, Shape declared, Walk walk)
    {
        var type = value.GetType();
        var shape = type == declared.Info.Type ? declared : ShapeOf(type);
        var sum = declared.Info.PolymorphismOptions is { } polymorphism ? OfDiscriminator(polymorphism, type) : 0;
        JsonElement? json = null;
        var initial = walk.IsOfState ? shape.InitialHashes : [];
        for (var i = 0; i < shape.Properties.Length; i++)
        {
            var property = shape.Properties[i];
            if (property.Get is { } get && get(value) is var member && property.ShouldSerialize?.Invoke(value, member) != false)
            {
                var hash = member is null || property.CustomConverter is null
                    ? Of(member, property.PropertyType, walk)
                    : BytesDigest.Of((json ??= JsonSerializer.SerializeToElement(value, shape.Info)).GetProperty(property.Name));
                var isUnset = property.ShouldSerialize is null && hash == (i < initial.Length ? initial[i] : 0);
                sum += isUnset ? 0 : Combine(shape.NameHashes[i], hash);
            }
        }

        return sum;
    }

    private static UInt128[] InitialHashesOf(JsonTypeInfo info) =>
        [.. InitialValues.Of(info).Select((value, i) => Of(value, info.Properties[i].PropertyType, new Walk(IsOfState: false)))];

    private static UInt128 OfDiscriminator(JsonPolymorphismOptions polymorphism, Type type) =>
        Of($"{polymorphism.DerivedTypes.FirstOrDefault(each => each.DerivedType == type).TypeDiscriminator}");

    private static UInt128 OfCollection(IEnumerable items, Type element, Walk walk)
    {
        var isUnordered = Sets.GetOrAdd(items.GetType(), IsSet);
        UInt128 hash = 0;
        if (items is IDictionary map)
        {
            foreach (DictionaryEntry entry in map)
            {
                hash += Combine(Of(entry.Key, entry.Key.GetType(), walk), Of(entry.Value, element, walk));
            }

            return hash;
        }

        foreach (var item in items)
        {
            hash = isUnordered ? hash + Combine(1, Of(item, element, walk)) : Combine(hash, Of(item, element, walk));
        }

        return hash;
    }

    private static bool IsSet(Type type) =>
        type.GetInterfaces().Any(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(ISet<>));

    /// <summary>What is the same for all values of a type. A state can have millions of them.</summary>
    private sealed class Shape(JsonTypeInfo info)
    {
        public JsonTypeInfo Info => info;

        public JsonPropertyInfo[] Properties { get; } = [.. info.Properties];

        public UInt128[] NameHashes { get; } = [.. info.Properties.Select(property => Of(property.Name))];

        /// <summary>Finding these runs the type's constructor, so only the digest of a state asks for them.</summary>
        public UInt128[] InitialHashes => field ??= InitialHashesOf(info);
    }

    private readonly record struct Walk(bool IsOfState, int Depth = 0)
    {
        public Walk Deeper => this with { Depth = Depth + 1 };
    }
}
