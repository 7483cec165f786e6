using Akka.Configuration;

namespace AkkaRaft.Node.Configuration;

/// <summary>Reads a boolean strictly. Akka treats any unknown text as off.</summary>
internal static class SwitchReader
{
    public static bool Of(Config config, string key, bool byDefault)
    {
        if (!config.HasPath(key))
        {
            return byDefault;
        }

        return config.GetString(key) switch
        {
            "on" or "true" or "yes" => true,
            "off" or "false" or "no" => false,
            var other => throw new RaftConfigurationException(key, $"'{other}'", "on or off is expected"),
        };
    }
}
