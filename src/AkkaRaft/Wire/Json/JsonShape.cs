using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Checks at the start that JSON has a place for each member of a type, and can create it. Whether a value comes back equal shows only
/// when it is read back.
/// </summary>
internal sealed class JsonShape
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, JsonShape> Checked = new();

    private readonly HashSet<Type> _visited = [];
    private readonly HashSet<Type> _objects = [];

    /// <summary>Whether a value, or anything in it, can be changed in place.</summary>
    public bool IsMutable { get; private set; }

    /// <summary>The types in a value that JSON stores member by member.</summary>
    public IEnumerable<Type> Objects => _objects;

    /// <exception cref="SerializationException">The type cannot be stored. The message names the member.</exception>
    public static JsonShape Check(Type type) => Checked.GetOrAdd(type, root =>
    {
        var shape = new JsonShape();
        shape.Visit(root, NameOf(root));

        // No field has the type of a subclass that [JsonDerivedType] lists, so the root alone is not enough.
        var fields = new FieldShape(shape._objects);
        shape.IsMutable = shape._objects.Prepend(root).Any(fields.IsMutable);
        return shape;
    });

    public static string NameOf(Type type) =>
        type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>" : type.Name;

    private void Visit(Type type, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!_visited.Add(type))
        {
            return;
        }

        try
        {
            var info = RaftJson.States.GetTypeInfo(type);
            if (WhyUnstorable(info) is { } why)
            {
                throw new NotSupportedException(why);
            }

            if (info.Kind == JsonTypeInfoKind.Object)
            {
                _objects.Add(type);
            }

            if ((OrdinalOrderConverter.Handles(type) ? type.GenericTypeArguments[^1] : info.ElementType) is { } element)
            {
                // Throws for collections that can be serialized but not deserialized, such as FrozenSet.
                var isMap = info.Kind == JsonTypeInfoKind.Dictionary || type.GenericTypeArguments.Length == 2;
                JsonSerializer.Deserialize(isMap && info.Kind != JsonTypeInfoKind.Enumerable ? "{}" : "[]", info);
                Visit(element, $"{path}[]");
            }

            foreach (var property in info.Properties.Where(property => property is { Get: not null, CustomConverter: null }))
            {
                Visit(property.PropertyType, $"{path}.{property.Name}");
            }

            foreach (var derived in info.PolymorphismOptions?.DerivedTypes ?? [])
            {
                Visit(derived.DerivedType, NameOf(derived.DerivedType));
            }
        }
        catch (Exception cause) when (cause is NotSupportedException or InvalidOperationException)
        {
            throw new SerializationException($"{path} cannot be stored as JSON: {cause.Message}", cause);
        }
    }

    private static string? WhyUnstorable(JsonTypeInfo info)
    {
        var type = info.Type;
        var name = NameOf(info.Type);
        return info switch
        {
            _ when type == typeof(object) => "an object is read back as a JsonElement. Declare its type.",
            _ when type.IsAssignableTo(typeof(Delegate)) || type.IsAssignableTo(typeof(MemberInfo)) || type == typeof(nint)
                || (type.IsArray && !type.IsSZArray) => $"System.Text.Json does not support {name}.",
            { KeyType: { } key } when key == typeof(object) || RaftJson.States.GetTypeInfo(key).Kind != JsonTypeInfoKind.None =>
                $"{NameOf(key)} cannot be a key. Use a string, a number, a Guid or an enum.",
            { Kind: not JsonTypeInfoKind.Object } => null,
            { PolymorphismOptions: { } set } when set.DerivedTypes.Any(derived => derived.TypeDiscriminator is null) =>
                $"each [JsonDerivedType] of {name} needs a name.",
            _ when type.IsAbstract => info.PolymorphismOptions is null ? $"{name} must list its types with [JsonDerivedType]." : null,
            { CreateObject: null, ConstructorAttributeProvider: null } =>
                $"{name} needs one public constructor, or one with [JsonConstructor].",
            _ when FieldsOf(type).FirstOrDefault(field => !IsRestored(field, info) && !MayBeSetByCode(field, info)) is { } lost =>
                $"{name}.{(lost.Name.StartsWith('<') ? MemberOf(lost) : lost.Name)} would be lost. {AdviceFor(lost, info)}.",
            { ConstructorAttributeProvider: ConstructorInfo constructor } when constructor.GetParameters().FirstOrDefault(
                parameter => info.Properties.All(property => property.AssociatedParameter?.Name != parameter.Name)) is { } unbound =>
                $"the constructor parameter {unbound.Name} of {name} needs a property of the same name and type.",
            _ => null,
        };
    }

    private static string AdviceFor(FieldInfo lost, JsonTypeInfo info)
    {
        // A struct always has a constructor without parameters, and System.Text.Json prefers that.
        var isParameter = info.CreateObject is not null && info.Type.GetConstructors().SelectMany(each => each.GetParameters())
            .Any(parameter => MemberOf(lost).Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));
        return isParameter
            ? "Mark its constructor with [JsonConstructor], or a primary constructor's type with [method: JsonConstructor], and give each"
                + " parameter a public property"
            : "Make it a constructor parameter or a public init property, mark it with [JsonInclude] or [JsonIgnore], or add a"
                + " [JsonConverter]";
    }

    /// <summary>Whether a type belongs to .NET.</summary>
    public static bool IsOfFramework(Type type) => type.Namespace?.Split('.')[0] == nameof(System);

    public static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : [.. type.GetFields(Declared), .. FieldsOf(type.BaseType)];

    /// <summary>Whether a field, or the property that it backs, has <c>[JsonIgnore]</c>.</summary>
    public static bool IsIgnored(FieldInfo field) => field.DeclaringType!.GetMember(MemberOf(field), Declared | BindingFlags.IgnoreCase)
        .Append(field)
        .Any(member => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Always);

    private static bool IsRestored(FieldInfo field, JsonTypeInfo info) => IsIgnored(field) || info.Properties.Any(property =>
        property.AttributeProvider is MemberInfo member && MemberOf(member).Equals(MemberOf(field), StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a private field may be set by the user's constructor, setter or callback. Only a comparison can tell.</summary>
    private static bool MayBeSetByCode(FieldInfo field, JsonTypeInfo info)
    {
        var runsCode = info.OnDeserialized is not null || info.Properties.Any(property => property.AssociatedParameter is not null
            || (property.AttributeProvider as PropertyInfo)?.SetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == false);
        return runsCode && !field.IsPublic && !field.Name.StartsWith('<') && !IsOfFramework(info.Type);
    }

    /// <summary>Returns the member that a field backs, such as Total for <c>&lt;Total&gt;k__BackingField</c> or <c>m_Total</c>.</summary>
    public static string MemberOf(MemberInfo field) => field.Name switch
    {
        ['<', .. var rest] => rest.Split('>')[0],
        ['m', '_', .. var rest] => rest,
        var name => name.TrimStart('_'),
    };
}
