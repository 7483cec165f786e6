using System.Collections;
using System.Collections.Immutable;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>Tells the kinds of collections apart.</summary>
internal static class CollectionTypes
{
    private static readonly Type[] Dictionaries = [typeof(IDictionary<,>), typeof(IReadOnlyDictionary<,>)];
    private static readonly Type[] Sets = [typeof(ISet<>), typeof(IReadOnlySet<>), typeof(IImmutableSet<>)];

    /// <summary>Whether a type is a dictionary or a set.</summary>
    public static bool IsKeyed(Type type) =>
        type.IsAssignableTo(typeof(IDictionary)) || Dictionaries.Any(kind => Implemented(type, kind) is not null) || IsSet(type);

    public static bool IsSet(Type type) => Sets.Any(kind => Implemented(type, kind) is not null);

    public static bool IsImmutable(Type type) =>
        type is { Namespace: "System.Collections.Immutable" or "System.Collections.Frozen", IsNested: false };

    public static bool IsReadOnlyInterface(Type type) =>
        type.IsInterface && !type.IsAssignableTo(typeof(ICollection)) && Implemented(type, typeof(ICollection<>)) is null;

    /// <summary>The type of what a collection enumerates. For a dictionary, that is a pair.</summary>
    public static Type? ItemOf(Type type) => Implemented(type, typeof(IEnumerable<>))?.GenericTypeArguments[0];

    public static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    private static Type? Implemented(Type type, Type definition) =>
        type.GetInterfaces().Prepend(type).FirstOrDefault(each => Is(each, definition));
}
