using Akka.Configuration;

namespace AkkaRaft.Node.Configuration;

internal static class NodeSection
{
    public static void Check(Config config, string section, params IReadOnlyList<string> known)
    {
        if (config.GetValue(section) is not { } value)
        {
            return;
        }

        if (value.GetObject()?.Items is not { } fields)
        {
            throw new RaftConfigurationException(
                section, $"'{value.GetString()}'", $"a section with {string.Join(", ", known)} is expected");
        }

        if (fields.Keys.FirstOrDefault(key => !known.Contains(key)) is { } unknown)
        {
            throw new RaftConfigurationException(
                $"{section}.{unknown}", "not a setting", $"the settings of {section} are {string.Join(", ", known)}");
        }
    }
}
