using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Writes properties as HOCON, and remembers which property belongs to which key. Nulls and empty lists are left out.</summary>
internal sealed class HoconLines(string optionsClass = "")
{
    private readonly StringBuilder _text = new();
    private readonly Dictionary<string, Property> _properties = [];

    public HoconLines Add(string key, object? value, [CallerArgumentExpression(nameof(value))] string property = "")
    {
        if (TextsIn(value).Select(HoconValues.WhyChanged).FirstOrDefault(why => why is not null) is { } change)
        {
            throw new RaftConfigurationException($"{(optionsClass.Length > 0 ? $"{optionsClass}.{property}" : key)}: {change}.");
        }

        var text = TextOf(value);
        _properties[key] = new Property($"{optionsClass}.{property}", text is not null);
        if (text is not null)
        {
            _text.Append(key).Append(" = ").Append(text).Append('\n');
        }

        return this;
    }

    public Config ToConfig() => _text.Length == 0 ? Config.Empty : ConfigurationFactory.ParseString(_text.ToString());

    /// <summary>Returns the keys under <c>akka-raft</c> as those of a named state machine, or as they are if the name is null.</summary>
    public Config ToConfig(string? name) => name is null || _text.Length == 0
        ? ToConfig()
        : ConfigurationFactory.ParseString(
            Regex.Replace(_text.ToString(), "^akka-raft", NamedSettings.SectionOf(name), RegexOptions.Multiline));

    /// <summary>Replaces the HOCON keys in an error message with property names, except for keys that the user has set in HOCON.</summary>
    public string NameProperties(string error, Config config) => Regex.Replace(error, @"(akka-raft(?:\.[a-z-]+)+)( = \w+)?", match =>
    {
        var key = match.Groups[1].Value;
        if (!_properties.TryGetValue(key, out var property) || (!property.IsSet && !HasDefault(config, key)))
        {
            return match.Value;
        }

        return property.Name + match.Groups[2].Value switch
        {
            " = on" => " = true",
            " = cluster" => $" = {nameof(MemberDiscovery)}.{MemberDiscovery.Cluster}",
            var other => other,
        };
    });

    public static bool HasDefault(Config config, string key) =>
        !config.HasPath(key) || config.GetValue(key).ToString() == Raft.DefaultConfig.GetValue(key)?.ToString();

    private static IEnumerable<string> TextsIn(object? value) => value switch
    {
        string text => [text],
        RaftMember member => [member.Id.Value, member.Address],
        IEnumerable<object> items => items.SelectMany(TextsIn),
        _ => [],
    };

    private static string? TextOf(object? value) => value switch
    {
        null => null,
        string text => HoconValues.Quote(text),
        bool isOn => isOn ? "on" : "off",
        Enum choice => JsonNamingPolicy.KebabCaseLower.ConvertName(choice.ToString()),
        TimeSpan time => $"{TextOf(time.TotalMilliseconds)}ms",
        RaftMember member => $"{{ id = {TextOf(member.Id.Value)}, address = {TextOf(member.Address)} }}",
        IEnumerable<object> items => items.Any() ? $"[{string.Join(", ", items.Select(TextOf))}]" : null,
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    private sealed record Property(string Name, bool IsSet);
}
