using System.Text.Json;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Wire.Json;

/// <summary>Says why a value cannot be written as JSON, with the path of the member.</summary>
internal static class JsonFailure
{
    /// <summary>The most steps of a path that are shown. A longer one comes from a cycle, or from nesting without a limit.</summary>
    private const int MaxSteps = 24;

    public static string OfWriting(Type type, Exception cause)
    {
        var steps = ((cause as JsonException)?.Path ?? "$").Split('.');
        var path = string.Join('.', steps.Skip(1).Take(MaxSteps).Prepend(JsonShape.NameOf(type)));

        // For this case, System.Text.Json advises an option that our users cannot set.
        return steps.Length > MaxSteps && cause.Message.Contains(nameof(JsonSerializerOptions.ReferenceHandler), StringComparison.Ordinal)
            ? $"{path}… is nested too deeply, or contains itself. Use a list, or refer to objects by id."
            : $"{path} cannot be written: {FailureText.MessageOf(RedactedFailure.Of(cause) ?? cause)}";
    }
}
