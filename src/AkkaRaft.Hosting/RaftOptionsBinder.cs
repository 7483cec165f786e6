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

    /// <summary>Binds a section to the options. The section may also have keys of the application.</summary>
    /// <exception cref="RaftStartException">A value is invalid or ambiguous, or a key is a misspelling of an option.</exception>
    public static void Bind(this IConfiguration configuration, IRaftOptions options, Action<BinderOptions>? configureOptions = null)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(options);
        try
        {
            Check(configuration, options.GetType().GetProperties());
            ConfigurationBinder.Bind(configuration, options, configureOptions);
        }
        catch (Exception cause) when (cause is RaftConfigurationException or InvalidOperationException)
        {
            throw new RaftStartException($"{FailureText.Of(cause)}.", cause, isLogged: false);
        }
    }

    private static void Check(IConfiguration configuration, PropertyInfo[] properties)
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
                RefuseTypo(setting, section, properties);
            }
        }
    }

    private static void RefuseTypo(IConfigurationSection setting, IConfigurationSection section, PropertyInfo[] properties)
    {
        if (Array.Find(properties, each => KeyChecks.IsTypoOf(each.Name, setting.Key)) is { } nearest)
        {
            throw new RaftConfigurationException(setting.Path, $"The closest match is {section.Path}:{nearest.Name}.");
        }
    }

    private static void CheckValue(IConfigurationSection setting, Type type)
    {
        var isCollection = type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable));
        var first = setting.GetChildren().FirstOrDefault();
        if (first is not null && !isCollection)
        {
            throw new RaftConfigurationException(setting.Path, "a section or a list", "a single value is expected");
        }

        if (setting.Value is not { Length: > 0 } text)
        {
            return;
        }

        // One source, such as the environment, has a text where another has entries. The binder would use those.
        if (first is not null)
        {
            var remedy = $"a text cannot replace its entries. Set each, as {first.Path}";
            throw new RaftConfigurationException(setting.Path, $"'{text}'", remedy);
        }

        if (type == typeof(TimeSpan) && !TimeSpan.TryParseExact(text.Trim(), Durations, CultureInfo.InvariantCulture, out _))
        {
            const string expected = "HOURS:MINUTES:SECONDS below 24 hours is expected, such as 01:00:00 or 00:00:00.600."
                + " Write days before a dot, as in 1.00:00:00";
            throw new RaftConfigurationException(setting.Path, $"'{text}'", expected);
        }
    }
}
