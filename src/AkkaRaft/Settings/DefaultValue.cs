using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace AkkaRaft.Settings;

/// <summary>A HOCON value that AkkaRaft has supplied. It can be told from the application's values, and can give way to them.</summary>
internal sealed class DefaultValue : IHoconElement
{
    /// <summary>Keys that Akka reads from another key if they are missing. An application that sets the other key has set both.</summary>
    private static readonly Dictionary<string, string> Inherited = new()
    {
        ["akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout"] = "akka.coordinated-shutdown.default-phase-timeout",
    };

    private readonly string[] _path;
    private readonly string _text;
    private readonly Func<Config>? _application;

    private DefaultValue(string[] path, string text, Func<Config>? application)
    {
        _path = path;
        _text = text;
        _application = application;
    }

    public string Key => string.Join('.', _path);

    /// <summary>Whether this default applies. False if it has given way to a value of the application.</summary>
    public bool IsInEffect => ApplicationValue is null;

    private string? ApplicationValue => _application is null ? null : OtherValueIn(_application());

    /// <summary>Returns a copy whose values are marked as AkkaRaft's. Lists are not marked.</summary>
    public static Config Mark(Config defaults) => new(new HoconRoot(Copy(defaults.Root, [], application: null)));

    /// <summary>
    /// Returns a marked copy whose values give way even to later fallbacks. Akka.Hosting cannot add HOCON after all of the application's,
    /// so plain defaults would hide what the application appends after <c>WithRaft</c>.
    /// </summary>
    /// <param name="defaults">The values to mark.</param>
    /// <param name="application">Returns the configuration that is known at the time a value is read.</param>
    public static Config Yielding(Config defaults, Func<Config> application) => new(new HoconRoot(Copy(defaults.Root, [], application)));

    /// <summary>Finds the marked values in a section and its subsections.</summary>
    public static IEnumerable<DefaultValue> AllIn(HoconValue section) =>
        section.GetObject()?.Items.Values.SelectMany(AllIn) ?? section.Values.OfType<DefaultValue>();

    /// <summary>Whether the application has set a key, even if it has chosen the default value.</summary>
    public static bool IsOverridden(Config config, string key) =>
        config.HasPath(key) && !config.GetValue(key).Values.Exists(part => part is DefaultValue { IsInEffect: true });

    /// <summary>Whether AkkaRaft has supplied a value for a key, even if the application's hides it.</summary>
    public static bool IsIn(Config config, string key) => ValuesAt(config, key.Split('.')).Any(IsMarked);

    /// <summary>Returns the value that this key would have without AkkaRaft, or null if it would have none.</summary>
    public string? OtherValueIn(Config config) =>
        OtherValueAt(config, _path) ?? (Inherited.TryGetValue(Key, out var other) ? OtherValueAt(config, other.Split('.')) : null);

    public string GetString() => ApplicationValue ?? _text;

    public bool IsString() => true;

    public bool IsArray() => false;

    public IList<HoconValue> GetArray() => throw new NotSupportedException($"{Key} is not a list.");

    private static HoconValue Copy(HoconValue value, string[] path, Func<Config>? application)
    {
        var copy = new HoconValue();
        if (value.GetObject() is { } section)
        {
            var marked = new HoconObject();
            foreach (var (name, child) in section.Items)
            {
                marked.Items[name] = Copy(child, [.. path, name], application);
            }

            copy.AppendValue(marked);
            return copy;
        }

        if (value.GetString() is not { } text)
        {
            return value;
        }

        copy.AppendValue(new DefaultValue(path, text, application));
        return copy;
    }

    /// <summary>Returns the first value at a path that is not AkkaRaft's, or null.</summary>
    private static string? OtherValueAt(Config config, string[] path) =>
        ValuesAt(config, path).FirstOrDefault(value => !IsMarked(value))?.GetString();

    private static bool IsMarked(HoconValue value) => value.Values.Exists(part => part is DefaultValue);

    /// <summary>A configuration keeps its fallbacks in order, with the values that are hidden.</summary>
    private static IEnumerable<HoconValue> ValuesAt(Config config, string[] path)
    {
        for (var layer = config; layer is not null; layer = layer.Fallback)
        {
            if (path.Aggregate((HoconValue?)layer.Root, (section, name) => section?.GetChildObject(name)) is { } value)
            {
                yield return value;
            }
        }
    }
}
