using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire;

/// <summary>
/// Writes the stored properties of an exception or a result as JSON, for an application that sends it to another node. Servers never
/// use this format.
/// </summary>
internal static class StoredProperties
{
    private static readonly JsonSerializerOptions Options = new()
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(UseFields),
    };

    public static string Write(object value) => JsonSerializer.Serialize(value, value.GetType(), Options);

    /// <summary>Creates a value. The sender names its type, so that type must be a <typeparamref name="T"/>.</summary>
    public static T Read<T>(string typeName, string json)
    {
        if (Type.GetType(typeName) is not { } type || !type.IsAssignableTo(typeof(T)))
        {
            throw new SerializationException($"{typeName} is not a known {typeof(T).Name}. Add its package to this application.");
        }

        return (T)JsonSerializer.Deserialize(json, type, Options)!;
    }

    public static void ReadInto(object target, string json)
    {
        var source = JsonSerializer.Deserialize(json, target.GetType(), Options);
        foreach (var (_, field) in FieldsOf(target.GetType()))
        {
            field.SetValue(target, field.GetValue(source));
        }
    }

    /// <summary>Leaves out computed properties, which may throw, and needs neither a setter nor a public constructor.</summary>
    private static void UseFields(JsonTypeInfo info)
    {
        if (info.Kind != JsonTypeInfoKind.Object || info.Type.IsValueType)
        {
            return;
        }

        info.CreateObject = () => RuntimeHelpers.GetUninitializedObject(info.Type);
        info.Properties.Clear();
        foreach (var (name, field) in FieldsOf(info.Type))
        {
            var property = info.CreateJsonPropertyInfo(field.FieldType, name);
            property.Get = field.GetValue;
            property.Set = field.SetValue;
            info.Properties.Add(property);
        }
    }

    private static IEnumerable<(string Name, FieldInfo Field)> FieldsOf(Type type) =>
        from property in type.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        let field = property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic)
        where field is not null
        select (property.Name, field);
}
