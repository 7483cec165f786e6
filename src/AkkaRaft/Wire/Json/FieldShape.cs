using System.Numerics;
using System.Text.Json;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Decides by its fields whether a type can be changed in place. Its properties prove nothing: an <c>ImmutableArray</c> can be a view of a
/// private <c>List</c>.
/// </summary>
/// <param name="storedObjects">The types that are stored member by member. No snapshot takes a subclass that is not among them.</param>
internal sealed class FieldShape(IReadOnlySet<Type> storedObjects)
{
    /// <summary>
    /// The most types that are visited; beyond that, nothing is proven. A generic type can contain ever larger instances of itself.
    /// </summary>
    private const int MaxTypes = 1000;

    /// <summary>The types that never change, although they have arrays or caches inside.</summary>
    private static readonly Type[] ImmutableTypes = [typeof(string), typeof(Uri), typeof(Version), typeof(BigInteger), typeof(JsonElement)];

    private readonly HashSet<Type> _visited = [];

    /// <summary>Whether a value, or anything in it, may be changed in place. A type that an earlier call has seen is not visited.</summary>
    public bool IsMutable(Type type)
    {
        if (type.IsPrimitive || ImmutableTypes.Contains(type) || !_visited.Add(type))
        {
            return false;
        }

        if (type.HasElementType || _visited.Count > MaxTypes)
        {
            return true;
        }

        // The nested types are builders and enumerators.
        if (type is { Namespace: "System.Collections.Immutable" or "System.Collections.Frozen", IsNested: false })
        {
            return type.GenericTypeArguments.Any(IsMutable);
        }

        // The value may be of a subclass, with fields of its own.
        if (!type.IsSealed && !storedObjects.Contains(type))
        {
            return true;
        }

        // A struct is copied, so only what it refers to can change.
        return JsonShape.FieldsOf(type).Any(field => (!type.IsValueType && !field.IsInitOnly) || IsMutable(field.FieldType));
    }
}
