using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Looks for a value in a live state that would not come back from a snapshot as it is. <see cref="JsonShape"/> checks the types at start,
/// but it cannot see what <c>Apply</c> puts into them.
/// </summary>
internal sealed class StateCheck
{
    private static readonly ConcurrentDictionary<(Type Declared, Type Actual), Kind> Kinds = new();

    private static readonly Type[] PlainTypes = [typeof(string), typeof(decimal), typeof(Guid), typeof(DateTimeOffset), typeof(TimeSpan)];

    /// <summary>Where each mutable object was first found.</summary>
    private readonly Dictionary<object, MemberPath> _seen = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the first problem, with the path of the member and advice. Returns null if there is none.</summary>
    public static string? ProblemOf(object? state, Type declared)
    {
        var root = new MemberPath(null, JsonShape.NameOf(declared), isItem: false);
        try
        {
            return DeepStack.Run(() => new StateCheck().Visit(state, declared, root));
        }
        catch (Exception cause)
        {
            // The user's getters and enumerators can throw anything.
            return $"{root} cannot be read: {cause.GetType().Name}: {cause.Message}";
        }
    }

    /// <summary>Checks a value on this thread, which is much quicker. The caller must know that the value is not nested deeply.</summary>
    public static string? ProblemOfShallow(object value, Type declared) =>
        new StateCheck().Visit(value, declared, new MemberPath(null, JsonShape.NameOf(declared), isItem: false));

    /// <summary>Whether a value is known to be fine without a closer look. Most values are, so this avoids creating their paths.</summary>
    private static bool IsPlain(object? value) => value is null or (IConvertible and not DateTime) or Guid or DateTimeOffset or TimeSpan;

    private string? Visit(object? value, Type declared, MemberPath path)
    {
        if (value is DateTime { Kind: DateTimeKind.Local })
        {
            return $"{path} is a local time, but comes back from a snapshot as UTC. Use UTC or a DateTimeOffset.";
        }

        if (value is null || IsPlain(value))
        {
            return null;
        }

        if (path.Depth > DeepStack.MaxDepth)
        {
            return $"{path} is nested more than {DeepStack.MaxDepth} levels deep, or contains itself. No snapshot can be written."
                + " Use a list, or refer to objects by id.";
        }

        var kind = Kinds.GetOrAdd((declared, value.GetType()), static types => Describe(types.Declared, types.Actual));
        if (kind.Problem is not null)
        {
            return $"{path} {kind.Problem}";
        }

        if (kind.IsMutable && WhyShared(value, path) is { } shared)
        {
            return shared;
        }

        return kind.Element is { } element ? VisitItems((IEnumerable)value, element, kind, path) : VisitMembers(value, kind.Info, path);
    }

    private string? WhyShared(object value, MemberPath path)
    {
        // All empty arrays of a type are usually one object, and nothing can change it.
        if (value is Array { Length: 0 } || _seen.TryAdd(value, path))
        {
            return null;
        }

        return $"{_seen[value]} and {path} are the same {JsonShape.NameOf(value.GetType())}, but a snapshot cannot keep them as one"
            + " object. Store it once and refer to it by id, or make it immutable.";
    }

    private string? VisitMembers(object value, JsonTypeInfo info, MemberPath path)
    {
        foreach (var property in info.Properties)
        {
            var member = property.Get?.Invoke(value);
            if (member is null || IsPlain(member))
            {
                continue;
            }

            var problem = property.CustomConverter is null
                ? Visit(member, property.PropertyType, path.Member(property.Name))
                : VisitConverted(member, path.Member(property.Name));
            if (problem is not null)
            {
                return problem;
            }
        }

        return null;
    }

    /// <summary>
    /// Checks a member that has a converter of its own, but only for sharing. Only the user's converter knows what it stores, but no
    /// converter can keep a collection shared.
    /// </summary>
    private string? VisitConverted(object value, MemberPath path) => IsMutableCollection(value.GetType()) ? WhyShared(value, path) : null;

    private string? VisitItems(IEnumerable items, Type element, Kind kind, MemberPath path)
    {
        if (items.Equals(kind.Unset))
        {
            return $"{path} is an ImmutableArray that was never set, but comes back from a snapshot as an empty one. Set it to [].";
        }

        if (kind.Comparer?.GetValue(items) is { } comparer and not IEquivalentComparer
            && !comparer.Equals(kind.RestoredComparer) && !comparer.Equals(StringComparer.Ordinal))
        {
            return $"{path} has a comparer that a snapshot would lose. Use StringComparer.Ordinal for sorted strings, and otherwise the"
                + " default comparer. To ignore case, convert the keys to one case.";
        }

        if (kind.HasPlainItems)
        {
            return null;
        }

        if (items is IDictionary map)
        {
            foreach (DictionaryEntry entry in map)
            {
                if ((VisitItem(entry.Key, entry.Key.GetType(), path, entry.Key) ?? VisitItem(entry.Value, element, path, entry.Key))
                    is { } problem)
                {
                    return problem;
                }
            }

            return null;
        }

        if (kind.Info.Kind == JsonTypeInfoKind.Dictionary)
        {
            return null;
        }

        var index = 0;
        foreach (var item in items)
        {
            if (VisitItem(item, element, path, index++) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }

    private string? VisitItem(object? item, Type declared, MemberPath path, object key) =>
        IsPlain(item) ? null : Visit(item, declared, path.Item(key));

    private static Kind Describe(Type declared, Type actual)
    {
        // The options for commands return each member as it is. Those for states replace an array that was never set.
        var info = RaftJson.Commands.GetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared);
        if (info.Kind == JsonTypeInfoKind.Object)
        {
            return DescribeObject(info, actual);
        }

        var element = OrdinalOrderConverter.Handles(info.Type) ? info.Type.GenericTypeArguments[^1] : info.ElementType;
        if (element is null || !actual.IsAssignableTo(typeof(IEnumerable)))
        {
            return new Kind(info) { IsMutable = IsMutableCollection(actual) || actual.IsAssignableTo(typeof(JsonNode)) };
        }

        var comparer = actual.GetProperty("KeyComparer") ?? actual.GetProperty("Comparer");
        comparer = comparer is { PropertyType.IsGenericType: true } ? comparer : null;
        var isSorted = comparer?.PropertyType.GetGenericTypeDefinition() == typeof(IComparer<>);
        var isReadOnly = declared.IsInterface && !declared.IsAssignableTo(typeof(ICollection))
            && !declared.GetInterfaces().Append(declared).Any(each => IsOf(each, typeof(ICollection<>)));
        return new Kind(info)
        {
            Element = element,
            HasPlainItems = IsAlwaysPlain(element, above: []) && (info.KeyType is null || IsAlwaysPlain(info.KeyType, above: [])),
            IsMutable = !actual.IsValueType && actual.Namespace != "System.Collections.Immutable" && !isReadOnly,
            Unset = IsOf(actual, typeof(ImmutableArray<>)) ? Activator.CreateInstance(actual) : null,
            Comparer = comparer,
            RestoredComparer = comparer is null ? null : RestoredComparerOf(actual, comparer.PropertyType, isSorted),
            Problem = ComesBackAsAnother(info, actual, isSorted)
                ? $"is a {JsonShape.NameOf(actual)}, but is declared as {JsonShape.NameOf(info.Type)}, so it comes back from a snapshot as"
                    + " another kind of collection. Declare the member with the type that it has."
                : null,
        };
    }

    /// <summary>Whether no value of a type can have a problem: it is a plain value, or a sealed and immutable record of such.</summary>
    private static bool IsAlwaysPlain(Type type, ImmutableHashSet<Type> above)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type.IsPrimitive || type.IsEnum || PlainTypes.Contains(type))
        {
            return true;
        }

        // A type that contains itself can be nested too deeply.
        if (!type.IsSealed || above.Contains(type))
        {
            return false;
        }

        var info = RaftJson.Commands.GetTypeInfo(type);
        return info.Kind == JsonTypeInfoKind.Object && !CanChange(info) && info.Properties.All(property =>
            property.Get is null || (property.CustomConverter is null && IsAlwaysPlain(property.PropertyType, above.Add(type))));
    }

    private static Kind DescribeObject(JsonTypeInfo declared, Type actual)
    {
        if (actual != declared.Type && declared.PolymorphismOptions?.DerivedTypes.Any(each => each.DerivedType == actual) != true)
        {
            return new Kind(declared)
            {
                Problem = $"is a {JsonShape.NameOf(actual)}, so no snapshot can be written. Add {TypeSet.Example(actual)} to"
                    + $" {JsonShape.NameOf(declared.Type)}.",
            };
        }

        var info = RaftJson.Commands.GetTypeInfo(actual);
        return new Kind(info) { IsMutable = info.Kind == JsonTypeInfoKind.Object && CanChange(info) };
    }

    /// <summary>Whether an object can be changed in place other than through its stored members, which get their own visit.</summary>
    private static bool CanChange(JsonTypeInfo info) =>
        !info.Type.IsValueType && JsonShape.FieldsOf(info.Type).Any(field => !field.IsInitOnly || IsHiddenCollection(field, info));

    private static bool IsHiddenCollection(FieldInfo field, JsonTypeInfo info) => IsMutableCollection(field.FieldType)
        && !JsonShape.IsIgnored(field) && info.Properties.All(property => property.PropertyType != field.FieldType);

    /// <summary>
    /// Whether a collection would come back from a snapshot as another type. Behind an interface, a collection comes back as a plain list,
    /// set or dictionary.
    /// </summary>
    private static bool ComesBackAsAnother(JsonTypeInfo declared, Type actual, bool isSorted)
    {
        if (!declared.Type.IsInterface)
        {
            return actual != declared.Type && !actual.IsArray;
        }

        return isSorted || (IsSet(actual) && !IsSet(declared.Type))
            || (actual.IsAssignableTo(typeof(IDictionary)) && declared.Kind != JsonTypeInfoKind.Dictionary);
    }

    private static object? RestoredComparerOf(Type collection, Type comparer, bool isSorted)
    {
        if (OrdinalOrderConverter.Handles(collection))
        {
            return StringComparer.Ordinal;
        }

        var standard = isSorted ? typeof(Comparer<>) : typeof(EqualityComparer<>);
        return standard.MakeGenericType(comparer.GenericTypeArguments).GetProperty("Default")!.GetValue(null);
    }

    private static bool IsSet(Type type) => type.GetInterfaces().Append(type)
        .Any(each => IsOf(each, typeof(ISet<>)) || IsOf(each, typeof(IReadOnlySet<>)) || IsOf(each, typeof(IImmutableSet<>)));

    private static bool IsMutableCollection(Type type) =>
        type.IsArray || (!type.IsValueType && type.Namespace is "System.Collections.Generic" or "System.Collections.Concurrent");

    private static bool IsOf(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    /// <summary>What is known about all values of one type in members of one declared type.</summary>
    private sealed record Kind(JsonTypeInfo Info)
    {
        public string? Problem { get; init; }

        public bool IsMutable { get; init; }

        /// <summary>The type of a collection's items or values; null for anything else.</summary>
        public Type? Element { get; init; }

        /// <summary>Whether the types of a collection's keys and items rule out any problem, so that they need no visit.</summary>
        public bool HasPlainItems { get; init; }

        public object? Unset { get; init; }

        public PropertyInfo? Comparer { get; init; }

        public object? RestoredComparer { get; init; }
    }
}
