using System.Collections.Concurrent;
using System.Collections.ObjectModel;
using System.Reflection;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>Finds the comparers of a collection that are not the ones which reading it from JSON gives it.</summary>
internal static class CollectionComparers
{
    private static readonly ConcurrentDictionary<Type, Properties> ByType = new();

    public static bool IsSorted(Type type) => PropertiesOf(type).Comparers.Any(comparer => comparer.IsForOrder);

    public static IReadOnlyList<object> UnusualOf(object collection)
    {
        var properties = PropertiesOf(collection.GetType());
        if (properties.Wrapped is { } wrapped)
        {
            return UnusualOf(wrapped.GetValue(collection)!);
        }

        IReadOnlyList<object> unusual = [];
        foreach (var (property, usual, _) in properties.Comparers)
        {
            if (property.GetValue(collection) is { } comparer and not IEquivalentComparer
                && !comparer.Equals(usual) && !comparer.Equals(StringComparer.Ordinal))
            {
                unusual = [.. unusual, comparer];
            }
        }

        return unusual;
    }

    /// <summary>Whether a comparer does more than to order keys.</summary>
    public static bool ChangesLookups(object comparer) => comparer is StringComparer text
        ? text.Equals("a", "A")
        : comparer.GetType().GetInterfaces().Any(each => CollectionTypes.Is(each, typeof(IEqualityComparer<>)));

    private static Properties PropertiesOf(Type collection) => ByType.GetOrAdd(collection, static type =>
    {
        // These views keep what they wrap in a protected property.
        var isView = CollectionTypes.Is(type, typeof(ReadOnlyDictionary<,>)) || CollectionTypes.Is(type, typeof(ReadOnlySet<>));
        var wrapped = type.GetProperties(BindingFlags.Instance | BindingFlags.NonPublic)
            .FirstOrDefault(property => isView && property.Name is "Dictionary" or "Set");
        return new Properties(wrapped, [.. type.GetProperties().Select(ComparerOf).OfType<ComparerProperty>()]);
    });

    private static ComparerProperty? ComparerOf(PropertyInfo property)
    {
        var type = property.PropertyType;
        var isForOrder = CollectionTypes.Is(type, typeof(IComparer<>));
        if (property.GetMethod is not { IsStatic: false } || !(isForOrder || CollectionTypes.Is(type, typeof(IEqualityComparer<>))))
        {
            return null;
        }

        // The default order of strings depends on the culture, so they are read back in ordinal order.
        var standard = (isForOrder ? typeof(Comparer<>) : typeof(EqualityComparer<>)).MakeGenericType(type.GenericTypeArguments);
        var usual = type == typeof(IComparer<string>) ? StringComparer.Ordinal : standard.GetProperty("Default")!.GetValue(null);
        return new ComparerProperty(property, usual, isForOrder);
    }

    private sealed record Properties(PropertyInfo? Wrapped, ComparerProperty[] Comparers);

    private sealed record ComparerProperty(PropertyInfo Property, object? Usual, bool IsForOrder);
}
