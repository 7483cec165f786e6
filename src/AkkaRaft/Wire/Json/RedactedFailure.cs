using System.Text.Json;

namespace AkkaRaft.Wire.Json;

/// <summary>
/// Replaces the exceptions in which .NET quotes a key or a value. Those may be secrets, and the message goes to logs and to clients. What
/// the user's own code throws stays as it is.
/// </summary>
internal static class RedactedFailure
{
    /// <summary>System.Text.Json ends a message with this, and with a path that has the keys of dictionaries.</summary>
    private const string PathPrefix = " Path: $";

    /// <summary>Returns an exception of the same kind without keys and values, or null if this one has none.</summary>
    /// <param name="failure">What reading, writing or comparing a value has thrown.</param>
    /// <param name="type">The value's type, if it is known.</param>
    public static Exception? Of(Exception failure, Type? type = null)
    {
        const string advice = "It is not shown, because it may be a secret. Check the constructors, accessors and converters.";
        var root = failure.GetBaseException();
        if (failure is JsonException or NotSupportedException && failure.Message.Split(PathPrefix, 2) is [var text, var path])
        {
            var message = type is null ? text : $"{text} It is in {MembersOf(type, path.Split(' ')[0])}.";
            return failure is JsonException ? new JsonException(message) : new NotSupportedException(message);
        }

        // The serializer's own messages name only types and members.
        var thrower = root.TargetSite?.DeclaringType;
        if (thrower is null || !JsonShape.IsOfFramework(thrower) || thrower.Assembly == typeof(JsonSerializer).Assembly)
        {
            return null;
        }

        return root switch
        {
            KeyNotFoundException => new KeyNotFoundException($"A key is missing. {advice}"),
            FormatException => new FormatException($"A text cannot be parsed. {advice}"),
            ArgumentException and not ArgumentNullException => new ArgumentException($"A value is invalid, or a key is repeated. {advice}"),
            _ => null,
        };
    }

    /// <summary>Follows a path as long as its steps are members. That ends at the first collection.</summary>
    private static string MembersOf(Type type, string path)
    {
        var shown = JsonShape.NameOf(type);
        foreach (var step in path.Split('.', '[').Skip(1))
        {
            if (Array.Find(type.GetProperties(), property => property.Name == step) is not { } member)
            {
                break;
            }

            shown += $".{member.Name}";
            type = member.PropertyType;
        }

        return shown;
    }
}
