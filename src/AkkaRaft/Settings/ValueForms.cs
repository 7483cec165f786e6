using System.Text.RegularExpressions;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace AkkaRaft.Settings;

/// <summary>
/// Checks that each of Akka's settings has the form of its default: a switch, a duration, a size, a number, a list or a section. Akka
/// names neither the key nor the form when it cannot read a value, and it reads some values only later, in an actor.
/// </summary>
internal static partial class ValueForms
{
    /// <summary>Keys that take more than one form, and sections that AkkaRaft does not run on.</summary>
    private static readonly HashSet<string> Unchecked =
    [
        "akka.log-dead-letters", "akka.actor.reaper-interval", "akka.actor.typed", "akka.io", "akka.reliable-delivery",
        "akka.remote.log-remote-lifecycle-events", "akka.remote.log-frame-size-exceeding", "akka.remote.log-buffer-size-exceeding",
        "akka.remote.dot-netty.udp", "akka.persistence.fsm",
    ];

    /// <summary>Checks the values in a section that also occur in <c>defaults</c>.</summary>
    public static void Check(Config config, string section, HoconValue defaults)
    {
        if (config.GetValue(section) is { } value)
        {
            Check(new SettingsReader(config), section, value, defaults);
        }
    }

    private static void Check(SettingsReader reader, string key, HoconValue value, HoconValue usual)
    {
        if (Unchecked.Contains(key))
        {
            return;
        }

        if (usual.GetObject() is { } section)
        {
            CheckSection(reader, key, value, section);
        }
        else if (usual.GetString() is { } text)
        {
            CheckScalar(reader, key, value, text);
        }
        else if (usual.Values.Exists(part => part is HoconArray))
        {
            reader.Require(value.GetString() is null && !value.IsObject(), key, "a list in brackets is expected, such as [\"a\", \"b\"]");
        }
    }

    private static void CheckSection(SettingsReader reader, string key, HoconValue value, HoconObject defaults)
    {
        if (value.GetObject() is not { } section)
        {
            // A dispatcher may be given as the path of another one.
            reader.Require(key.EndsWith("-dispatcher", StringComparison.Ordinal), key, "a section in braces is expected");
            return;
        }

        foreach (var (name, child) in section.Items)
        {
            // The keys with dots are names of classes, such as those of serialization bindings.
            if (!name.Contains('.') && defaults.GetKey(name) is { } usual)
            {
                Check(reader, $"{key}.{name}", child, usual);
            }
        }
    }

    private static void CheckScalar(SettingsReader reader, string key, HoconValue value, string usual)
    {
        reader.Require(!value.IsObject() && !value.IsArray(), key, $"a single value is expected. The default is '{usual}'");
        if (usual is "on" or "off" or "true" or "false")
        {
            reader.Switch(key);
        }
        else if (usual == "infinite" || Duration().IsMatch(usual))
        {
            reader.Read(key, () => value.GetTimeSpan(allowInfinite: true), "a duration is expected, such as 500ms, 5s or 1m");
        }
        else if (Size().IsMatch(usual))
        {
            reader.Size(key, min: 0, max: int.MaxValue);
        }
        else if (Fraction().IsMatch(usual) || key.EndsWith(".parallelism-factor", StringComparison.Ordinal))
        {
            reader.Read(key, value.GetDouble, $"a number is expected, such as {usual}");
        }
        else if (WholeNumber().IsMatch(usual))
        {
            reader.Read(key, value.GetInt, $"an integer is expected, such as {usual}");
        }
    }

    [GeneratedRegex("^[0-9.]+ ?(ms|s|m|minutes|h|d)$")]
    private static partial Regex Duration();

    [GeneratedRegex("^[0-9]+b$")]
    private static partial Regex Size();

    [GeneratedRegex(@"^[0-9]+\.[0-9]+$")]
    private static partial Regex Fraction();

    [GeneratedRegex("^-?[0-9]+$")]
    private static partial Regex WholeNumber();
}
