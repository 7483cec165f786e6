using System.Collections;
using System.Globalization;
using System.Reflection;
using AkkaRaft;
using AkkaRaft.Diagnostics;
using AkkaRaft.Hosting;
using AkkaRaft.Settings;

// In the namespace of .NET's own Bind, so that the compiler prefers these overloads wherever it finds those.
namespace Microsoft.Extensions.Configuration;

/// <summary>
/// Binds AkkaRaft's options with .NET's binder, and refuses what that would misread: it takes <c>24:00:00</c> for 24 days, and ignores a
/// misspelt key. Only the text shows such a mistake, so the options cannot check it themselves.
/// </summary>
public static class RaftOptionsBinder
{
    private static readonly string[] Durations = [@"h\:mm\:ss", @"h\:mm\:ss\.FFFFFFF", @"d\.h\:mm\:ss", @"d\.h\:mm\:ss\.FFFFFFF"];

    /// <summary>Binds the section with a key to the options.</summary>
    /// <exception cref="RaftStartException">A value is invalid or ambiguous, or a key is a misspelling of an option.</exception>
    public static void Bind(this IConfiguration configuration, string key, IRaftOptions options)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        Bind(configuration.GetSection(key), options);
    }

    /// <summary>Binds a section to the options. It may have other keys too, unless the binder's options forbid that.</summary>
    /// <exception cref="RaftStartException">A value is invalid or ambiguous, or a key is a misspelling of an option.</exception>
    public static void Bind(this IConfiguration configuration, IRaftOptions options, Action<BinderOptions>? configureOptions = null)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(options);
        var binder = new BinderOptions();
        configureOptions?.Invoke(binder);
        try
        {
            Check(configuration, options.GetType().GetProperties(), isStrict: binder.ErrorOnUnknownConfiguration);
            ConfigurationBinder.Bind(configuration, options, configureOptions);
        }
        catch (Exception cause) when (cause is RaftConfigurationException or InvalidOperationException)
        {
            throw new RaftStartException($"{FailureText.Of(cause)}.", cause, isLogged: false);
        }
    }

    private static void Check(IConfiguration configuration, PropertyInfo[] properties, bool isStrict)
    {
        foreach (var setting in configuration.GetChildren())
        {
            if (Array.Find(properties, each => each.Name.Equals(setting.Key, StringComparison.OrdinalIgnoreCase)) is { } property)
            {
                CheckValue(setting, Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType);
            }
            else if (configuration is IConfigurationSection section)
            {
                // The root is not searched, because it has the whole environment.
                CheckOtherKey(setting, section, properties, isStrict);
            }
        }
    }

    private static void CheckOtherKey(IConfigurationSection setting, IConfigurationSection section, PropertyInfo[] known, bool isStrict)
    {
        if (Array.Find(known, each => KeyChecks.IsTypoOf(each.Name, setting.Key)) is { } nearest)
        {
            throw new RaftConfigurationException(setting.Path, $"The closest match is {section.Path}:{nearest.Name}.");
        }

        // The binder's own check accepts the names of internal properties, such as DataDirectory.
        if (isStrict)
        {
            var names = string.Join(", ", known.Select(each => each.Name));
            throw new RaftConfigurationException(setting.Path, $"Move it out of {section.Path}, which takes only {names}.");
        }
    }

    private static void CheckValue(IConfigurationSection setting, Type type)
    {
        if (type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable)))
        {
            CheckEntries(setting, type.IsAssignableTo(typeof(IDictionary<string, string>)) ? "ID" : "0");
            return;
        }

        if (setting.GetChildren().Any())
        {
            throw new RaftConfigurationException(setting.Path, "a section or a list", "a single value is expected");
        }

        if (setting.Value?.Trim() is { Length: > 0 } text && ExpectedInsteadOf(text, type) is { } expected)
        {
            throw new RaftConfigurationException(setting.Path, $"'{text}'", expected);
        }
    }

    /// <summary>The binder ignores a text in place of the entries, and skips an entry that is not a text.</summary>
    private static void CheckEntries(IConfigurationSection setting, string exampleKey)
    {
        if (setting.Value is { Length: > 0 } text)
        {
            throw new RaftConfigurationException(setting.Path, $"'{text}'", $"it has entries. Set each, as {setting.Path}:{exampleKey}");
        }

        foreach (var entry in setting.GetChildren())
        {
            CheckValue(entry, typeof(string));
        }
    }

    private static string? ExpectedInsteadOf(string text, Type type)
    {
        if (type == typeof(TimeSpan) && !TimeSpan.TryParseExact(text, Durations, CultureInfo.InvariantCulture, out _))
        {
            return "HOURS:MINUTES:SECONDS below 24 hours is expected, such as 01:00:00 or 00:00:00.600."
                + " Write days before a dot, as in 1.00:00:00";
        }

        // The binder would also take any number, and combine several names.
        return type.IsEnum && !Enum.GetNames(type).Contains(text, StringComparer.OrdinalIgnoreCase)
            ? $"{string.Join(" or ", Enum.GetNames(type))} is expected"
            : null;
    }
}
