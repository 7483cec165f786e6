using Akka.Configuration;

namespace AkkaRaft.Settings;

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
