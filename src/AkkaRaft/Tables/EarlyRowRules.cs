using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using AkkaRaft.Core.Membership;
using AkkaRaft.Wire.Json;
using AkkaRaft.Wire.RoundTrips;

namespace AkkaRaft.Tables;

/// <summary>
/// Decides which rows an entry from before <see cref="ClusterFormat.ExactValues"/> may store. These rules are part of those formats, so do
/// not improve them: a replay, and a server of a former build, must refuse exactly the same rows.
/// </summary>
internal sealed class EarlyRowRules
{
    private static readonly ConcurrentDictionary<(Type Declared, Type Actual), Shape> Shapes = new();

    private readonly Dictionary<object, Place> _mutableObjects = new(ReferenceEqualityComparer.Instance);

    /// <summary>Says why a row is refused, or returns null. It must have been written as JSON, which limits its depth.</summary>
    public static string? RefusalOf(object row, Type type) =>
        new EarlyRowRules().Visit(row, type, new Place(parent: null, JsonShape.NameOf(type), advice: null));

    private string? Visit(object? value, Type declared, Place place)
    {
        if (value is null or IConvertible)
        {
            return value is DateTime { Kind: DateTimeKind.Local } ? $"{place} {Trait.LocalTime}" : null;
        }

        var shape = Shapes.GetOrAdd((declared, value.GetType()), static types => ShapeOf(types.Declared, types.Actual));
        return (shape.IsMutable ? Sharing(value, place) : null)
            ?? (shape.Item is null ? VisitMembers(value, shape, place) : VisitCollection((IEnumerable)value, shape, place));
    }

    private string? Sharing(object value, Place place) => value is Array { Length: 0 } || _mutableObjects.TryAdd(value, place)
        ? null
        : $"{place} {Trait.SameAs(_mutableObjects[value], place)}";

    private string? VisitMembers(object owner, Shape shape, Place place)
    {
        foreach (var (position, property) in shape.Info.Properties.Index())
        {
            var value = property.Get?.Invoke(owner);
            var member = place.Child($".{property.Name}", position, childAdvice: null);
            var refusal = property.CustomConverter is null
                ? Visit(value, property.PropertyType, member)
                : value is not null && IsMutableCollection(value.GetType()) ? Sharing(value, member) : null;
            if (refusal is not null)
            {
                return refusal;
            }
        }

        return null;
    }

    private string? VisitCollection(IEnumerable collection, Shape shape, Place place)
    {
        if (shape.TraitOf(collection) is { } trait)
        {
            return $"{place} {trait}";
        }

        var items = place.Child(Place.Items, 0, childAdvice: null);
        var refusals = collection switch
        {
            IDictionary map => map.Keys.Cast<object>().Select(key => Visit(key, key.GetType(), items))
                .Concat(map.Values.Cast<object?>().Select(value => Visit(value, shape.Item!, items))),
            _ when shape.Info.Kind == JsonTypeInfoKind.Dictionary => [],
            _ => collection.Cast<object?>().Select(item => Visit(item, shape.Item!, items)),
        };
        return refusals.FirstOrDefault(refusal => refusal is not null);
    }

    private static Shape ShapeOf(Type declared, Type actual)
    {
        var info = RaftJson.EarlyCommands.GetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared);
        if (info.Kind == JsonTypeInfoKind.Object)
        {
            info = RaftJson.EarlyCommands.GetTypeInfo(actual);
            return new Shape(info, IsMutable: info.Kind == JsonTypeInfoKind.Object && CanChange(info));
        }

        var item = OrdinalOrderConverter.Handles(info.Type) ? info.Type.GenericTypeArguments[^1] : info.ElementType;
        if (item is null || !actual.IsAssignableTo(typeof(IEnumerable)))
        {
            return new Shape(info, IsMutable: IsMutableCollection(actual) || actual.IsAssignableTo(typeof(JsonNode)));
        }

        var isMutable = !actual.IsValueType && actual.Namespace != "System.Collections.Immutable"
            && !CollectionTypes.IsReadOnlyInterface(declared);
        return new Shape(info, isMutable) { Item = item, TraitOf = TraitsOf(info, actual) };
    }

    private static Func<object, Trait?> TraitsOf(JsonTypeInfo declared, Type actual)
    {
        if (CollectionTypes.Is(actual, typeof(ImmutableArray<>)))
        {
            var unset = Activator.CreateInstance(actual);
            return array => array.Equals(unset) ? Trait.UnsetArray : null;
        }

        var property = (actual.GetProperty("KeyComparer") ?? actual.GetProperty("Comparer")) is { PropertyType.IsGenericType: true } found
            ? found
            : null;
        var isSorted = property is not null && CollectionTypes.Is(property.PropertyType, typeof(IComparer<>));
        var isOtherKind = declared.Type.IsInterface
            ? isSorted || (CollectionTypes.IsSet(actual) && !CollectionTypes.IsSet(declared.Type))
                || (actual.IsAssignableTo(typeof(IDictionary)) && declared.Kind != JsonTypeInfoKind.Dictionary)
            : actual != declared.Type && !actual.IsArray;
        if (isOtherKind || property is null)
        {
            return _ => isOtherKind ? Trait.Is(actual, declared.Type) : null;
        }

        var standard = (isSorted ? typeof(Comparer<>) : typeof(EqualityComparer<>))
            .MakeGenericType(property.PropertyType.GenericTypeArguments);
        var usual = OrdinalOrderConverter.Handles(actual) ? StringComparer.Ordinal : standard.GetProperty("Default")!.GetValue(null);
        return collection => property.GetValue(collection) is { } comparer and not IEquivalentComparer
            && !comparer.Equals(usual) && !comparer.Equals(StringComparer.Ordinal) ? Trait.ComparerOf(actual) : null;
    }

    private static bool CanChange(JsonTypeInfo info) =>
        !info.Type.IsValueType && JsonShape.FieldsOf(info.Type).Any(field => !field.IsInitOnly || IsHiddenCollection(field, info));

    private static bool IsHiddenCollection(FieldInfo field, JsonTypeInfo info) => IsMutableCollection(field.FieldType)
        && !JsonShape.IsIgnored(field) && info.Properties.All(property => property.PropertyType != field.FieldType);

    private static bool IsMutableCollection(Type type) =>
        type.IsArray || (!type.IsValueType && type.Namespace is "System.Collections.Generic" or "System.Collections.Concurrent");

    /// <summary>What is known about all values of one type in members of one declared type.</summary>
    private sealed record Shape(JsonTypeInfo Info, bool IsMutable)
    {
        /// <summary>The type of a collection's items or values; null for anything else.</summary>
        public Type? Item { get; init; }

        /// <summary>Returns what a collection itself would lose, or null.</summary>
        public Func<object, Trait?> TraitOf { get; init; } = _ => null;
    }
}
