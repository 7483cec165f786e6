using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// The types that a base type lists with <see cref="JsonDerivedTypeAttribute"/>. A payload names its type by the discriminator, so a class
/// can be renamed, and a sender cannot make a server create any other type.
/// </summary>
internal sealed class TypeSet
{
    private static readonly ConcurrentDictionary<Type, TypeSet> Sets = new();

    private TypeSet(Type baseType)
    {
        BaseType = baseType;
        foreach (var derived in baseType.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false))
        {
            if (derived.TypeDiscriminator is not { } name || !ByName.TryAdd($"{name}", derived.DerivedType))
            {
                throw new SerializationException(
                    $"{baseType.Name} must give {derived.DerivedType.Name} a name of its own: {Example(derived.DerivedType)}.");
            }
        }
    }

    public Type BaseType { get; }

    public Dictionary<string, Type> ByName { get; } = [];

    public static TypeSet Of(Type baseType) => Sets.GetOrAdd(baseType, type => new TypeSet(type));

    /// <summary>Returns the sets declared by a type, its base types and its interfaces.</summary>
    public static List<TypeSet> Above(Type type)
    {
        List<Type> bases = [.. type.GetInterfaces()];
        for (var next = type; next is not null; next = next.BaseType)
        {
            bases.Add(next);
        }

        return [.. bases.Select(Of).Where(set => set.ByName.Count > 0)];
    }

    public static string Example(Type type) => $"[JsonDerivedType(typeof({JsonShape.NameOf(type)}), \"name\")]";

    public override string ToString() => ByName.Count == 0
        ? BaseType.ToString()
        : string.Join(", ", ByName.Select(known => $"{JsonShape.NameOf(known.Value)} ('{known.Key}')"));
}
