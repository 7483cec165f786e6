using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Reads the JSON of an action. A missing or misspelt property is refused, because its default would be another order.</summary>
internal static class ActionBody
{
    /// <summary>A body has at most a key and a value that somebody has typed or pasted.</summary>
    public const int MaxBytes = 2 << 20;

    public const string TooLarge = "The dashboard accepts at most 2 MiB of JSON for a key with its value.";

    private static readonly JsonSerializerOptions Strict = new(JsonSerializerDefaults.Web)
    {
        AllowDuplicateProperties = false,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public static double Speed(Stream body)
    {
        const string form = """Send {"value": 0.1}, with a speed from 0 (time stands still) to 1 (real time).""";
        return Parse<SpeedBody>(body, form).Value is >= 0 and <= 1 and var speed ? speed : throw Refusal(form);
    }

    public static WriteBody Write(Stream body)
    {
        const string form = """Send {"key": "x", "value": "1"} in UTF-8. Both are strings, and only the value may be empty.""";
        return Parse<WriteBody>(body, form) is { Key.Length: > 0 } write ? write : throw Refusal(form);
    }

    private static T Parse<T>(Stream body, string form)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(body, Strict) ?? throw Refusal(form);
        }
        catch (JsonException)
        {
            throw Refusal(form);
        }
    }

    private static ControlException Refusal(string form) => new(form, StatusCodes.Status400BadRequest);

    internal sealed record WriteBody(string Key, string Value);

    private sealed record SpeedBody(double Value);
}
