using Akka.Configuration;
using Akka.Configuration.Hocon;
using AkkaRaft.Core;

namespace AkkaRaft.Settings;

/// <summary>Reads and range-checks settings. If <c>config</c> is a subsection, <c>pathOf</c> gives a key's full path for errors.</summary>
internal sealed class SettingsReader(Config config, Func<string, string>? pathOf = null)
{
    public const long TiB = 1L << 40;

    private static readonly Dictionary<string, string[]> Choices = new()
    {
        ["akka-raft.discovery"] = ["static", "cluster"],
        ["akka-raft.on-exception"] = ["fail-command", "halt"],
    };

    public Config Config { get; } = config;

    /// <summary>Adds AkkaRaft's defaults, unless the configuration is the defaults: Akka refuses a fallback to itself.</summary>
    public static SettingsReader WithDefaults(Config config) =>
        new(ReferenceEquals(config, Raft.DefaultConfig) ? config : config.WithFallback(Raft.DefaultConfig));

    /// <summary>Reads a single value. Akka alone would take a list or an object for no value, which often turns a feature off.</summary>
    public string Text(string key)
    {
        Require(Config.GetValue(key)?.IsString() == true, key, "a string is expected");
        return Config.GetString(key) ?? "";
    }

    /// <summary>Like <see cref="Text"/>, but empty if the key is missing.</summary>
    public string OptionalText(string key) => Config.HasPath(key) ? Text(key) : "";

    public bool Switch(string key) => Read(
        key,
        () => Config.GetString(key) is ("yes" or "no") and var word && !IsAkkas(key) ? word == "yes" : Config.GetBoolean(key),
        "on or off is expected");

    public bool Switch(string key, bool byDefault) => Config.HasPath(key) ? Switch(key) : byDefault;

    public string Choice(string key)
    {
        var choices = Choices[key];
        var word = Text(key);
        return choices.Contains(word) ? word : throw Wrong(key, $"{string.Join(", ", choices[..^1])} or {choices[^1]} is expected");
    }

    /// <summary>Reads a duration from 1 ms to <c>maxDays</c> days. A value outside that range probably has the wrong unit.</summary>
    public TimeSpan Time(string key, int maxDays = 1, string what = "a duration") => Bounded(
        key,
        () => IsAkkas(key) ? Config.GetTimeSpan(key) : HoconValues.DurationOf(Config.GetString(key)) ?? TimeSpan.Zero,
        TimeSpan.FromMilliseconds(1),
        TimeSpan.FromDays(maxDays),
        $"{what} from 1ms to {maxDays}d is expected, such as 150ms or 5s");

    public int Number(string key, int min = 1) =>
        Bounded(key, () => Config.GetInt(key), min, int.MaxValue, $"an integer from {min} to {int.MaxValue} is expected");

    public double Fraction(string key, double max) =>
        Bounded(key, () => Config.GetDouble(key), 0, max, $"a number from 0 to {max} is expected");

    public long Size(string key, long min = 1024, long max = TiB, string what = "a size") => Bounded(
        key,
        () => HoconValues.SizeOf(Config.GetString(key)) ?? -1,
        min,
        max,
        $"{what} from {SizeText(min)} to {SizeText(max)} is expected, such as 64KiB");

    public IReadOnlyList<RaftMember> Members(string key) => Read(
        key,
        () => ReadMembers(LastAssigned(Config.GetValue(key))),
        "{ id = address, ... } or [ { id = ..., address = ... }, ... ] or [ id, ... ] is expected");

    public T Read<T>(string key, Func<T> read, string expected)
    {
        Require(Config.HasPath(key), key, expected);
        try
        {
            return read();
        }
        catch (Exception cause)
        {
            throw Wrong(key, expected, cause);
        }
    }

    public void Require(bool condition, string key, string expected)
    {
        if (!condition)
        {
            throw Wrong(key, expected);
        }
    }

    public RaftConfigurationException Wrong(string key, string expected, Exception? cause = null) =>
        new(pathOf?.Invoke(key) ?? key, Quote(Config, key), expected, cause);

    public static string Quote(Config source, string key) => source.GetValue(key) switch
    {
        null => "missing",

        // For any other key, Akka keeps using an object that a later value was meant to replace.
        var value when key.EndsWith(".members", StringComparison.Ordinal) => Quote(LastAssigned(value)),
        var value => Quote(value),
    };

    public static string ToText(TimeSpan time) =>
        time.TotalSeconds >= 1 ? $"{time.TotalSeconds:0.###}s" : $"{time.TotalMilliseconds:0.###}ms";

    /// <summary>Akka reads such a key too, so its rules hold: a duration needs no unit, and yes and no are not switches.</summary>
    private static bool IsAkkas(string key) => key.StartsWith("akka.", StringComparison.Ordinal);

    private static string SizeText(long bytes) => bytes switch
    {
        0 => "0",
        _ when bytes % TiB == 0 => $"{bytes / TiB}TiB",
        _ when bytes % 1024 == 0 => $"{bytes / 1024}KiB",
        _ => $"{bytes}B",
    };

    private T Bounded<T>(string key, Func<T> read, T min, T max, FormattableString expected)
        where T : IComparable<T>
    {
        var text = FormattableString.Invariant(expected);
        var value = Read(key, read, text);
        return value.CompareTo(min) >= 0 && value.CompareTo(max) <= 0 ? value : throw Wrong(key, text);
    }

    private static string Quote(HoconValue value) =>
        value.IsString() ? $"'{value.GetString()}'" : string.Join(' ', value.ToString().Split('\n', StringSplitOptions.TrimEntries));

    // In Akka's HOCON, assigning a list or a substitution to a key that holds an object keeps both values, so use the last one.
    private static HoconValue LastAssigned(HoconValue value) => value.Values.FindAll(part => part is not HoconLiteral) switch
    {
        [.., HoconSubstitution last] when value.IsObject() => LastAssigned(last.ResolvedValue),
        [_, .., var last] when value.IsObject() => new HoconValue([last], adoptedFromFallback: false),
        _ => value,
    };

    private static RaftMember[] ReadMembers(HoconValue value) => value.Values.FindLast(part => part is not HoconLiteral) switch
    {
        HoconObject members => [.. members.Items.Select(pair => new RaftMember(new ServerId(pair.Key), pair.Value.GetString() ?? ""))],
        HoconArray or HoconSubstitution when value.IsArray() => [.. value.GetArray().Select(MemberOf)],
        HoconArray => [],
        HoconSubstitution substitution => ReadMembers(substitution.ResolvedValue),
        _ => throw new FormatException("The members must be a list or an object, not a string."),
    };

    private static RaftMember MemberOf(HoconValue element) => element.IsString()
        ? new RaftMember(new ServerId(element.GetString()), "")
        : new RaftMember(new ServerId(FieldOf(element, "id")), FieldOf(element, "address"));

    private static string FieldOf(HoconValue member, string name) =>
        member.GetObject()?.GetKey(name)?.GetString() ?? throw new FormatException($"A member has no {name}.");
}
