using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Decides which members are left out of JSON. A member at its default value is, so that older code can read the JSON for as long as a
/// new member is not used. <see cref="DefaultValues"/> makes sure that all readers fill in the same value.
/// </summary>
internal static class OmittedMembers
{
    /// <summary>Omits each constructor parameter that has its default value.</summary>
    public static void OmitDefaults(JsonTypeInfo info) => Omit(info, parameter => parameter.HasDefaultValue);

    /// <summary>Omits only the parameters that are declared as <c>= default</c>. Some of those structs cannot be written.</summary>
    public static void OmitEmptyStructs(JsonTypeInfo info) => Omit(info, IsEmptyStruct);

    /// <summary>
    /// Writes a zero or null in spite of <c>[JsonIgnore(Condition = …)]</c> if it would not come back, as in
    /// <c>bool Enabled { get; init; } = true</c>.
    /// </summary>
    public static void KeepZeros(JsonTypeInfo info)
    {
        foreach (var property in info.Properties)
        {
            if (OmitsZero(property) && property.ShouldSerialize is { } isWritten)
            {
                // This runs the user's constructor, which must wait until the metadata is complete.
                var losesZero = new Lazy<bool>(() => LosesZero(info, property));
                property.ShouldSerialize = (owner, value) => isWritten(owner, value) || losesZero.Value;
            }
        }
    }

    public static bool IsEmptyStruct(JsonParameterInfo parameter) =>
        parameter is { HasDefaultValue: true, DefaultValue: null } && ZeroOf(parameter.ParameterType) is not null;

    /// <summary>Whether a member is ever left out. It then has the value that <see cref="TryGetAbsent"/> finds.</summary>
    public static bool IsOmitted(JsonTypeInfo info, JsonPropertyInfo property) =>
        DefaultOf(property) is not null || (OmitsZero(property) && !LosesZero(info, property));

    /// <summary>Finds the value that a member gets if the JSON lacks it. Returns false if it is required, or unknown.</summary>
    public static bool TryGetAbsent(JsonTypeInfo info, JsonPropertyInfo property, out object? value)
    {
        value = null;
        if (DefaultOf(property) is { } parameter)
        {
            value = parameter.DefaultValue ?? ZeroOf(parameter.ParameterType);
            return true;
        }

        if (IsRequired(property) || property.Get is null || InitialValues.SampleOf(info) is not { } sample)
        {
            return false;
        }

        value = property.Get(sample);
        return true;
    }

    public static object? ZeroOf(Type type) => Array.CreateInstance(type, 1).GetValue(0);

    private static void Omit(JsonTypeInfo info, Func<JsonParameterInfo, bool> isOmitted)
    {
        foreach (var property in info.Properties)
        {
            if (DefaultOf(property) is { } parameter && isOmitted(parameter))
            {
                var omitted = parameter.DefaultValue ?? ZeroOf(parameter.ParameterType);
                property.ShouldSerialize = omitted is decimal or double or float
                    ? (_, value) => !omitted.Equals(value) || value.ToString() != omitted.ToString()
                    : (_, value) => !Equals(omitted, value);
            }
            else if (DefaultOf(property) is not null && OmitsZero(property))
            {
                property.ShouldSerialize = (_, _) => true;
            }
        }
    }

    private static JsonParameterInfo? DefaultOf(JsonPropertyInfo property) =>
        property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: true } parameter ? parameter : null;

    public static bool IsRequired(JsonPropertyInfo property) =>
        property.IsRequired || property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: false };

    private static bool OmitsZero(JsonPropertyInfo property) =>
        (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition switch
        {
            JsonIgnoreCondition.WhenWritingDefault => true,
            JsonIgnoreCondition.WhenWritingNull => ZeroOf(property.PropertyType) is null,
            _ => false,
        };

    private static bool LosesZero(JsonTypeInfo info, JsonPropertyInfo property) => DefaultOf(property) is null
        && (IsRequired(property) || (TryGetAbsent(info, property, out var absent) && !Equals(absent, ZeroOf(property.PropertyType))));
}
