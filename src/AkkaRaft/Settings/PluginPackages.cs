using System.Reflection;
using Akka.Actor;

namespace AkkaRaft.Settings;

/// <summary>Reports missing journal packages at startup. Akka and linq2db would report them later, one exception at a time.</summary>
internal static class PluginPackages
{
    private const string SqlJournals = "Akka.Persistence.Sql";

    /// <summary>By linq2db provider prefix. One of the packages is required; each has an assembly of the same name.</summary>
    private static readonly (string Provider, string[] Packages)[] Providers =
    [
        ("SQLite.MS", ["Microsoft.Data.Sqlite"]),
        ("SQLite", ["Microsoft.Data.Sqlite", "System.Data.SQLite"]),
        ("PostgreSQL", ["Npgsql"]),
        ("SqlServer", ["Microsoft.Data.SqlClient", "System.Data.SqlClient"]),
        ("MySql", ["MySqlConnector", "MySql.Data"]),
        ("MariaDB", ["MySqlConnector", "MySql.Data"]),
    ];

    public static void Check(ActorSystem system, RaftSettings settings)
    {
        var config = system.Settings.Config.WithFallback(Akka.Persistence.Persistence.DefaultConfig());
        var plugin = PluginChecks.JournalOf(config, settings);
        var className = config.GetString($"{plugin}.class", "") ?? "";
        var type = TypeOf($"{plugin}.class", className);
        var provider = config.GetString($"{plugin}.provider-name", "") ?? "";
        if (type.Assembly.GetName().Name == SqlJournals)
        {
            CheckProvider($"{plugin}.provider-name", provider);
        }
    }

    internal static void CheckProvider(string key, string provider)
    {
        var packages = Providers.FirstOrDefault(each => provider.StartsWith(each.Provider, StringComparison.OrdinalIgnoreCase)).Packages;
        if (packages is not null && !Array.Exists(packages, IsThere))
        {
            throw new RaftConfigurationException(
                key, $"'{provider}'", $"{packages[0]} is missing: add the package {string.Join(", or ", packages)}");
        }
    }

    private static Type TypeOf(string key, string className)
    {
        try
        {
            if (Type.GetType(className) is { } type)
            {
                return type;
            }
        }
        catch (Exception cause) when (cause is FileLoadException or BadImageFormatException)
        {
            throw new RaftConfigurationException(key, $"'{className}'", $"its assembly cannot be loaded ({cause.Message})", cause);
        }

        var assembly = className.Split(',') is [_, var name, ..] ? name.Trim() : "";
        throw new RaftConfigurationException(
            key,
            $"'{className}'",
            assembly.Length == 0
                ? "the assembly name is missing: 'Namespace.Class, Assembly' is expected"
                : IsThere(assembly)
                    ? $"the assembly {assembly} has no such class"
                    : $"{assembly} is missing: add the package {assembly}");
    }

    private static bool IsThere(string assembly)
    {
        try
        {
            Assembly.Load(assembly);
            return true;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }
}
