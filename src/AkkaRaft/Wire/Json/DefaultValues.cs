using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Lists the default values that the JSON of a type relies on, and compares such a list with this program's types. A list is a JSON object
/// from paths to values, such as <c>{".Cards[].Limit":"100"}</c>. Its paths have the names in the JSON, so a class can be renamed.
/// </summary>
internal static class DefaultValues
{
    /// <summary>The longest list, in characters. It must fit into Akka's default frame, next to the largest event.</summary>
    public const int MaxLength = 48 * 1024;

    /// <summary>The most types that are searched. A generic type can contain ever larger instances of itself.</summary>
    private const int MaxTypes = 1000;

    /// <summary>How often types are searched again under further paths. Types that refer to each other have very many.</summary>
    private const int MaxRepeats = 2000;

    /// <summary>For each type, the last list from another program that agreed with it.</summary>
    private static readonly ConcurrentDictionary<Type, string> Agreed = new();

    private static readonly ConcurrentDictionary<Type, IReadOnlyList<ListedDefault>> ByType = new();

    /// <summary>
    /// Returns the default values in a type. A type that it contains twice is listed under both paths, because a later build may have two
    /// types there.
    /// </summary>
    public static IReadOnlyList<ListedDefault> Of(Type root) => ByType.GetOrAdd(root, Find);

    /// <summary>Returns a list as text, or null if it is empty. It has as many of the repeated members as fit.</summary>
    /// <exception cref="SerializationException">The other members alone are too many.</exception>
    public static string? Write(IEnumerable<ListedDefault> defaults, int maxLength = MaxLength)
    {
        var listed = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var length = 1L;
        foreach (var (path, value, isRepeated) in defaults.OrderBy(each => each.IsRepeated).DistinctBy(each => each.Path))
        {
            length += JsonSerializer.Serialize((string[])[path, value], RaftJson.Results).Length;
            if (length <= maxLength)
            {
                listed.Add(path, value);
            }
            else if (!isRepeated)
            {
                throw new SerializationException(
                    $"The types have more than {listed.Count} default values, and their list may have only {maxLength} characters. Give"
                    + " members that have always existed a value with an initializer instead.");
            }
        }

        return listed.Count == 0 ? null : JsonSerializer.Serialize(listed, RaftJson.Results);
    }

    /// <exception cref="SerializationException">The text is not a list.</exception>
    public static Dictionary<string, string> Read(string text)
    {
        try
        {
            return JsonSerializer.Deserialize<Dictionary<string, string>>(text, RaftJson.Commands) ?? throw new JsonException();
        }
        catch (JsonException cause)
        {
            throw new SerializationException("A list of default values is malformed.", cause);
        }
    }

    /// <summary>Throws if this program would fill in another value than the writer of a message has left out.</summary>
    /// <exception cref="SerializationException">A default value differs.</exception>
    public static void RequireSame(Type type, string? ofWriter)
    {
        if (ofWriter is null || Agreed.GetValueOrDefault(type) == ofWriter)
        {
            return;
        }

        foreach (var (path, value) in Read(ofWriter))
        {
            // A required member needs no check: without it, the JSON cannot be read.
            if (At(type, path) is { Value: not null } own && own.Value != value)
            {
                throw new SerializationException(
                    $"{own.Member} has the default value {own.Value} where it is read, but {value} in the program that wrote it. A value"
                    + " at its default is not sent, so give both programs the first default, and pass any other value as an argument.");
            }
        }

        Agreed[type] = ofWriter;
    }

    /// <summary>Returns what the member at a path gets if JSON lacks it. Returns null if it does not exist, or if nobody knows.</summary>
    public static MemberDefault? At(Type root, string path)
    {
        // The path comes from another process, so it must not decide the depth of a recursion.
        var pending = new Stack<(Type Type, int Offset)>([(root, 0)]);
        while (pending.TryPop(out var next))
        {
            var info = InfoOf(next.Type);
            foreach (var (step, type, property) in PartsOf(info).Where(part => path.AsSpan(next.Offset).StartsWith(part.Step)))
            {
                if (next.Offset + step.Length < path.Length)
                {
                    pending.Push((type, next.Offset + step.Length));
                }
                else if (property is not null)
                {
                    return DefaultOf(info!, property);
                }
            }
        }

        return null;
    }

    private static MemberDefault? DefaultOf(JsonTypeInfo info, JsonPropertyInfo property)
    {
        var member = $"{JsonShape.NameOf(info.Type)}.{property.Name}";
        if (OmittedMembers.TryGetAbsent(info, property, out var value))
        {
            return new MemberDefault(member, TextOf(value, property.PropertyType));
        }

        return OmittedMembers.IsRequired(property) ? new MemberDefault(member, Value: null) : null;
    }

    private static List<ListedDefault> Find(Type root)
    {
        List<ListedDefault> defaults = [];
        var pending = new Queue<(Type Type, string Path, ImmutableHashSet<Type> Above, bool IsRepeated)>([(root, "", [root], false)]);
        HashSet<Type> seen = [root];
        var repeats = 0;
        while (seen.Count <= MaxTypes && pending.TryDequeue(out var next))
        {
            var info = InfoOf(next.Type);
            foreach (var (step, type, property) in PartsOf(info))
            {
                if (property is not null && OmittedMembers.IsOmitted(info!, property) && DefaultOf(info!, property)?.Value is { } value)
                {
                    defaults.Add(new ListedDefault(next.Path + step, value, next.IsRepeated));
                }

                var isRepeated = !seen.Add(type);
                if (!isRepeated || (!next.Above.Contains(type) && PartsOf(InfoOf(type)).Any() && repeats++ < MaxRepeats))
                {
                    pending.Enqueue((type, next.Path + step, next.Above.Add(type), isRepeated));
                }
            }
        }

        return defaults;
    }

    private static IEnumerable<(string Step, Type Type, JsonPropertyInfo? Property)> PartsOf(JsonTypeInfo? info)
    {
        if (info is null)
        {
            yield break;
        }

        foreach (var property in info.Properties)
        {
            yield return ($".{property.Name}", property.PropertyType, property);
        }

        foreach (var derived in info.PolymorphismOptions?.DerivedTypes ?? [])
        {
            yield return ($"({derived.TypeDiscriminator})", derived.DerivedType, null);
        }

        // The converter of a generic type usually hands its content back to the serializer.
        var converted = info.Kind == JsonTypeInfoKind.None ? info.Type.GenericTypeArguments.LastOrDefault() : null;
        if ((info.ElementType ?? converted) is { } element)
        {
            yield return ("[]", element, null);
        }
    }

    private static JsonTypeInfo? InfoOf(Type type)
    {
        try
        {
            return RaftJson.States.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        }
        catch (Exception cause) when (cause is NotSupportedException or InvalidOperationException)
        {
            // Only a converter or another serializer can store this type, so no member of it is omitted.
            return null;
        }
    }

    private static string TextOf(object? value, Type declared) => value switch
    {
        null => "null",
        IConvertible => JsonSerializer.Serialize(value, value.GetType(), RaftJson.States),
        _ => value.Equals(OmittedMembers.ZeroOf(declared)) ? "default" : "from its initializer",
    };
}

/// <summary>A member, such as <c>Card.Limit</c>, and its default value as text. That is null if the member is required.</summary>
internal sealed record MemberDefault(string Member, string? Value);

/// <summary>A default value at a path. <c>IsRepeated</c> says that the same member also has a shorter path.</summary>
internal sealed record ListedDefault(string Path, string Value, bool IsRepeated = false);
