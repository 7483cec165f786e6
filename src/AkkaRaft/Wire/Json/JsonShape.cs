using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>Checks that a type survives a JSON round trip. For many types, System.Text.Json silently loses data.</summary>
internal sealed class JsonShape
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, JsonShape> Checked = new();

    private readonly HashSet<Type> _visited = [];
    private readonly HashSet<Type> _objects = [];

    /// <summary>Whether a value, or anything in it, can be changed in place.</summary>
    public bool IsMutable { get; private set; }

    /// <exception cref="SerializationException">A value would not come back unchanged. The message names the member.</exception>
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
            if (WhyChanged(info) is { } why)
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

    private static string? WhyChanged(JsonTypeInfo info)
    {
        var type = info.Type;
        var name = NameOf(info.Type);
        return info switch
        {
            _ when type == typeof(object) => "an object is read back as a JsonElement. Declare its type.",
            _ when type.IsAssignableTo(typeof(Delegate)) || type.IsAssignableTo(typeof(MemberInfo)) || type == typeof(nint)
                || (type.IsArray && !type.IsSZArray) => $"System.Text.Json does not support {name}.",
            { Kind: JsonTypeInfoKind.Enumerable } when type.Name.EndsWith("Stack`1", StringComparison.Ordinal) =>
                $"{name} is read back in reverse order. Use a list.",
            { KeyType: { } key } when key == typeof(object) || RaftJson.States.GetTypeInfo(key).Kind != JsonTypeInfoKind.None =>
                $"{NameOf(key)} cannot be a key. Use a string, a number, a Guid or an enum.",
            { Kind: not JsonTypeInfoKind.Object } => null,
            { PolymorphismOptions: { } set } when set.DerivedTypes.Any(derived => derived.TypeDiscriminator is null) =>
                $"each [JsonDerivedType] of {name} needs a name.",
            _ when type.IsAbstract => info.PolymorphismOptions is null ? $"{name} must list its types with [JsonDerivedType]." : null,
            { CreateObject: null, ConstructorAttributeProvider: null } =>
                $"{name} needs one public constructor, or one with [JsonConstructor].",
            _ when FieldsOf(type).FirstOrDefault(field => !IsRestored(field, info)) is { } lost =>
                $"{name}.{MemberOf(lost)} would be lost. Make it a constructor parameter or a public init property, mark it with"
                + " [JsonInclude] or [JsonIgnore], or add a [JsonConverter].",
            { ConstructorAttributeProvider: ConstructorInfo constructor } when constructor.GetParameters().FirstOrDefault(
                parameter => info.Properties.All(property => property.AssociatedParameter?.Name != parameter.Name)) is { } unbound =>
                $"the constructor parameter {unbound.Name} of {name} needs a property of the same name and type.",
            _ => null,
        };
    }

    public static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : [.. type.GetFields(Declared), .. FieldsOf(type.BaseType)];

    /// <summary>Whether a field, or the property that it backs, has <c>[JsonIgnore]</c>.</summary>
    public static bool IsIgnored(FieldInfo field) => field.DeclaringType!.GetMember(MemberOf(field), Declared | BindingFlags.IgnoreCase)
        .Append(field)
        .Any(member => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.Always);

    private static bool IsRestored(FieldInfo field, JsonTypeInfo info) => IsIgnored(field) || info.Properties.Any(property =>
        property.AttributeProvider is MemberInfo member && MemberOf(member).Equals(MemberOf(field), StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the member that a field backs, such as Total for <c>&lt;Total&gt;k__BackingField</c> or <c>m_Total</c>.</summary>
    private static string MemberOf(MemberInfo field) => field.Name switch
    {
        ['<', .. var rest] => rest.Split('>')[0],
        ['m', '_', .. var rest] => rest,
        var name => name.TrimStart('_'),
    };
}
