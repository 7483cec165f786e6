using Akka.Configuration;

namespace AkkaRaft.Node.Configuration;

internal static class NodeSection
{
    public static void Check(Config config, string section, params IReadOnlyList<string> known)
    {
        var (value, keys) = (config.GetValue(section), string.Join(", ", known));
        if (value is not null && value.GetObject() is null)
        {
            throw new RaftConfigurationException(section, $"'{value.GetString()}'", $"a section with {keys} is expected");
        }

        if (value?.GetObject()?.Items.Keys.Except(known).FirstOrDefault() is { } unknown)
        {
            throw new RaftConfigurationException($"{section}.{unknown}", $"The valid keys in {section} are: {keys}.");
        }
    }
}

/// <summary>Reads a boolean setting and rejects invalid values, which Akka would treat as off.</summary>
internal static class SwitchReader
{
    public static bool Of(Config config, string key, bool byDefault) => config.GetString(key) switch
    {
        _ when !config.HasPath(key) => byDefault,
        "on" or "true" or "yes" => true,
        "off" or "false" or "no" => false,
        var other => throw new RaftConfigurationException(key, $"'{other}'", "on or off is expected"),
    };
}
