using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Checks that a section without defaults is an object with only known keys, each with a single value.</summary>
internal static class NodeSection
{
    public static void Check(Config config, string section, params IReadOnlyList<string> known)
    {
        var value = config.GetValue(section);
        var keys = string.Join(", ", known);
        if (value is not null && value.GetObject() is null)
        {
            throw new RaftConfigurationException(section, $"'{value.GetString()}'", $"a section with {keys} is expected");
        }

        if (value?.GetObject()?.Items.Keys.Except(known).FirstOrDefault() is { } unknown)
        {
            throw new RaftConfigurationException($"{section}.{unknown}", $"The valid keys in {section} are: {keys}.");
        }

        // Reading a value refuses a list or an object.
        var reader = new SettingsReader(config);
        foreach (var key in known)
        {
            reader.OptionalText($"{section}.{key}");
        }
    }
}
