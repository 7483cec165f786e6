using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Finds the simple values that a type's properties get if nothing sets them, as in <c>int Limit { get; init; } = 100</c>. A build that
/// adds such a property has the same state as the build before it, and must have the same digest.
/// </summary>
internal static class InitialValues
{
    /// <summary>Returns a value for each property, or null where there is no simple one that all servers would find.</summary>
    public static object?[] Of(JsonTypeInfo info)
    {
        if (!info.Properties.Any(IsSimple))
        {
            return [];
        }

        // Two instances tell a constant from a counter or a random number.
        var first = SampleOf(info);
        var second = SampleOf(info);
        try
        {
            return first is null || second is null ? [] : [.. info.Properties.Select(property => ValueOf(property, first, second))];
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The user's getter refuses an empty instance, and does so on every server. Only zero then counts as unset.
            return [];
        }
    }

    /// <summary>Creates an instance as reading JSON does, with zeros for its arguments. Returns null if that is impossible.</summary>
    public static object? SampleOf(JsonTypeInfo info)
    {
        try
        {
            return Create(info);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The user's constructor refuses such arguments, and does so on every server.
            return null;
        }
    }

    private static bool IsSimple(JsonPropertyInfo property)
    {
        var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        return property is { AssociatedParameter: null, Get: not null, CustomConverter: null }
            && (type == typeof(string) || (type.IsValueType && property.Options.GetTypeInfo(type).Kind == JsonTypeInfoKind.None));
    }

    private static object? Create(JsonTypeInfo info) => info switch
    {
        { CreateObject: { } create } => create(),
        { ConstructorAttributeProvider: ConstructorInfo constructor } => constructor.Invoke(new object?[constructor.GetParameters().Length]),
        _ => null,
    };

    private static object? ValueOf(JsonPropertyInfo property, object first, object second)
    {
        if (!IsSimple(property) || property.Get!(first) is not { } value || !value.Equals(property.Get(second)))
        {
            return null;
        }

        // A date may be today's, and servers start on different days.
        var year = (value as DateTime?)?.Year ?? (value as DateOnly?)?.Year ?? (value as DateTimeOffset?)?.Year;
        return year is > 1 and < 9999 ? null : value;
    }
}
