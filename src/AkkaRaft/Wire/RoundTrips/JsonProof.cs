using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>
/// Proves that System.Text.Json returns parts of a value as they were, so that ordinary records need no comparison. It accepts only what
/// runs none of the user's code. Whatever it does not know is compared.
/// </summary>
internal static class JsonProof
{
    /// <summary>The deepest nesting of types that is followed. A generic type can contain ever larger instances of itself.</summary>
    private const int MaxDepth = 16;

    private static readonly Type[] Leaves =
    [
        typeof(string), typeof(bool), typeof(byte), typeof(sbyte), typeof(short), typeof(ushort), typeof(int), typeof(uint), typeof(long),
        typeof(ulong), typeof(float), typeof(double), typeof(decimal), typeof(Guid), typeof(DateTimeOffset), typeof(TimeSpan),
        typeof(DateOnly), typeof(TimeOnly),
    ];

    /// <summary>The collections that come back with their items, and in their order unless they are hash tables.</summary>
    private static readonly Type[] Collections =
    [
        typeof(List<>), typeof(Queue<>), typeof(ImmutableArray<>), typeof(ImmutableList<>), typeof(ImmutableQueue<>),
        typeof(HashSet<>), typeof(SortedSet<>), typeof(ImmutableHashSet<>), typeof(ImmutableSortedSet<>),
        typeof(Dictionary<,>), typeof(SortedDictionary<,>), typeof(ImmutableDictionary<,>), typeof(ImmutableSortedDictionary<,>),
        typeof(IEnumerable<>), typeof(ICollection<>), typeof(IList<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>),
        typeof(ISet<>), typeof(IDictionary<,>), typeof(IReadOnlyDictionary<,>),
        typeof(IImmutableList<>), typeof(IImmutableSet<>), typeof(IImmutableDictionary<,>),
    ];

    /// <summary>The attributes of System.Text.Json that change no value.</summary>
    private static readonly Type[] HarmlessAttributes =
    [
        typeof(JsonPropertyNameAttribute), typeof(JsonPropertyOrderAttribute), typeof(JsonIncludeAttribute), typeof(JsonRequiredAttribute),
        typeof(JsonDerivedTypeAttribute), typeof(JsonPolymorphicAttribute),
    ];

    private static readonly ConcurrentDictionary<Type, ImmutableHashSet<FieldInfo>> ExactFields = new();

    /// <summary>Whether a type is stored by a converter of System.Text.Json that is known to pass on its content or its parts.</summary>
    public static bool Covers(Type type)
    {
        if (type.IsEnum)
        {
            // Names are read without regard to case.
            var members = type.GetFields(BindingFlags.Public | BindingFlags.Static);
            return members.Append<MemberInfo>(type).All(HasOnlyHarmlessAttributes)
                && members.DistinctBy(member => member.Name, StringComparer.OrdinalIgnoreCase).Count() == members.Length;
        }

        return Leaves.Contains(type) || type == typeof(DateTime) || type.IsSZArray
            || (type.IsGenericType && Collections.Contains(type.GetGenericTypeDefinition())) || IsObject(type);
    }

    /// <summary>Whether all values of a type come back equal, or cannot be written at all.</summary>
    /// <param name="type">The declared type.</param>
    /// <param name="mayBeMutable">Whether it does not matter that one mutable object in two places comes back as two.</param>
    public static bool IsPlain(Type type, bool mayBeMutable) => IsPlain(type, mayBeMutable, above: []);

    /// <summary>Whether the constructors of a type, and of all types in it, only store their arguments. Any other can throw.</summary>
    public static bool HasPlainConstructors(Type type) => JsonShape.Check(type).Objects.Where(each => !each.IsAbstract).All(each =>
        RaftJson.States.GetTypeInfo(each).ConstructorAttributeProvider is ConstructorInfo constructor
            ? ConstructorBody.ArgumentsOf(constructor) is not null
            : each.IsValueType);

    /// <summary>Returns the fields that get exactly the value which is read for them, whatever the rest of the object has.</summary>
    public static ImmutableHashSet<FieldInfo> ExactFieldsOf(Type type) => ExactFields.GetOrAdd(type, FindExactFields);

    private static bool IsPlain(Type type, bool mayBeMutable, ImmutableHashSet<Type> above)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (above.Contains(type) || above.Count > MaxDepth || !Covers(type))
        {
            return false;
        }

        // Other collections can be of a subclass, have a comparer, or be unset. That shows only in the value.
        if (CollectionTypes.Is(type, typeof(ImmutableList<>)) || (type.IsSZArray && mayBeMutable))
        {
            return IsPlain(CollectionTypes.ItemOf(type)!, mayBeMutable, above.Add(type));
        }

        if (!IsObject(type))
        {
            return type.IsEnum || Leaves.Contains(type);
        }

        // Writing refuses a subclass that is not listed.
        var listed = RaftJson.States.GetTypeInfo(type).PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? [];
        return listed.Append(type).Where(each => !each.IsAbstract).All(each => IsObject(each) && JsonShape.FieldsOf(each).All(field =>
            ExactFieldsOf(each).Contains(field)
            && (mayBeMutable || field.IsInitOnly || each.IsValueType)
            && IsPlain(field.FieldType, mayBeMutable, above.Add(type))));
    }

    private static bool IsObject(Type type) => RaftJson.States.GetTypeInfo(type).Kind == JsonTypeInfoKind.Object;

    private static ImmutableHashSet<FieldInfo> FindExactFields(Type type)
    {
        var fields = JsonShape.FieldsOf(type).ToList();
        if (CollectionTypes.Is(type, typeof(KeyValuePair<,>)))
        {
            return [.. fields];
        }

        // An accessor or a callback that the user has written could change any field.
        var info = RaftJson.States.GetTypeInfo(type);
        var stored = info.Properties.Select(property => (Property: property, Field: fields.Find(field => Backs(field, property)))).ToList();
        var hasCallbacks = type.GetInterfaces().Any(each => each.Namespace == typeof(IJsonOnDeserialized).Namespace);
        if (hasCallbacks || !HasOnlyHarmlessAttributes(type) || stored.Exists(member => member.Field is null))
        {
            return [];
        }

        var arguments = info.ConstructorAttributeProvider is ConstructorInfo constructor ? ConstructorBody.ArgumentsOf(constructor) : null;
        return [.. stored.Where(member => IsExact(member.Property, member.Field!, arguments)).Select(member => member.Field!)];
    }

    private static bool IsExact(JsonPropertyInfo property, FieldInfo field, Dictionary<FieldInfo, int>? arguments)
    {
        if (property.Get is null || !HasOnlyHarmlessAttributes((MemberInfo)property.AttributeProvider!))
        {
            return false;
        }

        if (property.AssociatedParameter is not { IsMemberInitializer: false } parameter)
        {
            return property.Set is not null;
        }

        // A struct is omitted if it equals its default, and equal is not always the same. A required member that is omitted cannot be read.
        return !OmittedMembers.IsEmptyStruct(parameter) && !(property.IsRequired && parameter.HasDefaultValue)
            && arguments?.GetValueOrDefault(field, -1) == parameter.Position;
    }

    /// <summary>Whether a JSON property is a field, or an automatic property with that field.</summary>
    private static bool Backs(FieldInfo field, JsonPropertyInfo property) => property.AttributeProvider switch
    {
        FieldInfo stored => stored.DeclaringType == field.DeclaringType && stored.Name == field.Name,
        PropertyInfo stored => stored.DeclaringType == field.DeclaringType && field.Name == $"<{stored.Name}>k__BackingField"
            && stored.GetAccessors(nonPublic: true).All(accessor => accessor.IsDefined(typeof(CompilerGeneratedAttribute))),
        _ => false,
    };

    private static bool HasOnlyHarmlessAttributes(MemberInfo member) =>
        member.GetCustomAttributes<JsonAttribute>().All(attribute => HarmlessAttributes.Contains(attribute.GetType()))
        && !member.IsDefined(typeof(JsonStringEnumMemberNameAttribute));
}
