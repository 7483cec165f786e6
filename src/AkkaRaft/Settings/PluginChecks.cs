using System.Data.Common;
using System.Reflection;
using Akka.Actor;
using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Checks the settings of the journal and the dispatchers. Akka itself would accept a journal that forgets.</summary>
internal static class PluginChecks
{
    /// <summary>Marks a section of Akka.Persistence.Sql whose tables a <see cref="RaftJournal"/> creates and checks.</summary>
    public const string FixedTablesKey = "fixed-tables";

    public const string JournalKey = "akka-raft.journal-plugin-id";

    /// <summary>Ends an error about Akka's default journal, whose other advice would change the application's own plugin.</summary>
    public const string IfApplicationsJournal =
        "If this is the journal of your own actors, and the server is new, leave it as it is. Add the package AkkaRaft.Journal.Sqlite"
        + $" and the line `{JournalKey} = {RaftJournal.SqlPlugin}` instead";

    private const string AllowVolatile = "or set akka-raft.allow-volatile-journal = on in a test";
    private const string FallbackSection = "akka.persistence.journal-plugin-fallback";
    private static readonly string[] SqlCounts =
        ["buffer-size", "batch-size", "replay-batch-size", "db-round-trip-max-batch-size", "parallelism"];

    private static readonly string[] IsolationLevels =
        ["unspecified", "read-uncommitted", "read-committed", "repeatable-read", "serializable"];

    private static readonly string[] SqliteSources = ["Data Source", "DataSource", "Filename", "FullUri"];

    /// <summary>Maps a linq2db provider prefix to the driver packages that support it. Each name is also an assembly name.</summary>
    private static readonly SqlProvider[] Providers =
    [
        new("SQLite.MS", ["Microsoft.Data.Sqlite"]),
        new("SQLite", ["Microsoft.Data.Sqlite", "System.Data.SQLite"]),
        new("PostgreSQL", ["Npgsql"]),
        new("SqlServer", ["Microsoft.Data.SqlClient", "System.Data.SqlClient"]),
        new("MySql", ["MySqlConnector", "MySql.Data"]),
        new("MariaDB", ["MySqlConnector", "MySql.Data"]),
    ];

    public static string ReadDispatcher(SettingsReader reader, string key)
    {
        var config = reader.Config.WithFallback(AkkaDefaults.Persistence).WithFallback(AkkaDefaults.Actor);
        return reader.Text(key) is { Length: > 0 } section && config.HasPath($"{section}.type")
            ? section
            : throw reader.Wrong(key, "the path of a dispatcher's section is expected. The section must exist and have a `type`");
    }

    public static void CheckJournal(Config config, RaftSettings settings)
    {
        var (reader, plugin) = JournalOf(config, settings);
        if (!reader.Config.HasPath(plugin))
        {
            throw new RaftConfigurationException(JournalKey, $"'{plugin}'", "the configuration has no such section");
        }

        CheckCommonKeys(reader, plugin);
        var className = Text("class").Split(',')[0].Trim();
        const string addDefaults = "Add its package's default configuration as a fallback";
        reader.Require(className.Length > 0, $"{plugin}.class", $"it must name the journal's class. {addDefaults}");
        if (className.StartsWith("AkkaRaft.Persistence.", StringComparison.Ordinal))
        {
            const string advice = "a server cannot keep its own log there: each write would wait for itself."
                + " Specify a journal on SQLite, on PostgreSQL or in files";
            throw new RaftConfigurationException(JournalKey, $"'{plugin}', the journal that stores events in Raft", advice);
        }

        var mustBeDurable = !reader.Switch("akka-raft.allow-volatile-journal");
        if (mustBeDurable && className.Split('.')[^1] is "MemoryJournal" or "SharedMemoryJournal")
        {
            const string advice = "a server that uses it forgets its vote and its log when it stops."
                + " With a data directory, Raft.CreateSetup selects SQLite by default."
                + $" Specify a durable journal here or in akka.persistence.journal.plugin, {AllowVolatile}";
            throw new RaftConfigurationException(JournalKey, $"'{plugin}', an in-memory journal", advice);
        }

        var database = Text("provider-name") is { Length: > 0 } provider ? provider : className;
        var isSqlite = database.Contains("sqlite", StringComparison.OrdinalIgnoreCase);
        if (mustBeDurable && isSqlite && WhyVolatile(Text("connection-string")) is { } why)
        {
            throw reader.Wrong($"{plugin}.connection-string", $"{why}. Set Data Source to the path of a file, {AllowVolatile}");
        }

        var isDefault = plugin != RaftJournal.SqlPlugin && plugin == reader.Config.GetString("akka.persistence.journal.plugin");
        var orElse = isDefault ? $". {IfApplicationsJournal}" : "";
        if (reader.Config.GetBoolean($"{plugin}.{FixedTablesKey}"))
        {
            CheckTables(reader, plugin, orElse);
            CheckTuning(reader, plugin);
        }

        CheckSegmentSize(reader.Config, $"{plugin}.segment-size", settings);
        var modeKey = $"{plugin}.replay-filter.mode";
        var mode = reader.Text(reader.Config.HasPath(modeKey) ? modeKey : $"{FallbackSection}.replay-filter.mode");
        if (mode != "fail")
        {
            const string expected = "it must be 'fail': a journal that was written by two servers must not be repaired by guessing";
            throw new RaftConfigurationException(modeKey, $"'{mode}'", expected + orElse);
        }

        string Text(string key) => reader.Config.GetString($"{plugin}.{key}", "") ?? "";
    }

    /// <summary>Reports missing packages at startup. Akka and linq2db would report them later, one exception at a time.</summary>
    public static void CheckPackages(ActorSystem system, RaftSettings settings)
    {
        var (reader, plugin) = JournalOf(system.Settings.Config, settings);
        var isSql = LoadType(reader, $"{plugin}.class").Assembly.GetName().Name == "Akka.Persistence.Sql";
        var provider = reader.Config.GetString($"{plugin}.provider-name", "") ?? "";
        var packages = Providers.FirstOrDefault(each => provider.StartsWith(each.Prefix, StringComparison.OrdinalIgnoreCase))?.Packages;
        if (isSql && packages is not null && !Array.Exists(packages, CanLoad))
        {
            throw reader.Wrong($"{plugin}.provider-name", $"{packages[0]} is missing: add the package {string.Join(", or ", packages)}");
        }
    }

    /// <summary>The section of the plugin that a server writes to.</summary>
    public static string PluginOf(Config config, RaftSettings settings) => JournalOf(config, settings).Plugin;

    /// <summary>The file that a connection string of SQLite names; empty if it names none.</summary>
    public static string SqliteFileIn(DbConnectionStringBuilder parts) =>
        SqliteSources.Where(parts.ContainsKey).Select(key => $"{parts[key]}".Trim()).FirstOrDefault("");

    private static (SettingsReader Reader, string Plugin) JournalOf(Config config, RaftSettings settings)
    {
        var reader = new SettingsReader(config.WithFallback(AkkaDefaults.Persistence));
        var plugin = settings.JournalPluginId.Length > 0 ? settings.JournalPluginId : reader.Text("akka.persistence.journal.plugin");
        return (reader, plugin.Length > 0 ? plugin : "akka.persistence.journal.inmem");
    }

    /// <summary>Checks the keys that every journal has. A bad value would fail the journal's actor, and each start of the server.</summary>
    private static void CheckCommonKeys(SettingsReader reader, string plugin)
    {
        var withDispatchers = new SettingsReader(reader.Config.WithFallback(AkkaDefaults.Actor));
        AkkaChecks.RequireDispatcher(withDispatchers, KeyOf("plugin-dispatcher"));
        RequireTimeout(KeyOf("recovery-event-timeout"));
        RequireTimeout(KeyOf("circuit-breaker.call-timeout"));
        RequireTimeout(KeyOf("circuit-breaker.reset-timeout"));
        reader.Number(KeyOf("circuit-breaker.max-failures"));

        string KeyOf(string name) => reader.Config.HasPath($"{plugin}.{name}") ? $"{plugin}.{name}" : $"{FallbackSection}.{name}";

        void RequireTimeout(string key) => reader.Time(key, maxDays: 365);
    }

    /// <summary>Checks the settings of Akka.Persistence.Sql that a user may change.</summary>
    private static void CheckTuning(SettingsReader reader, string plugin)
    {
        foreach (var key in Given(SqlCounts))
        {
            reader.Number(key);
        }

        foreach (var key in Given("read-isolation-level", "write-isolation-level"))
        {
            reader.Require(IsolationLevels.Contains(reader.Text(key)), key, $"one of {string.Join(", ", IsolationLevels)} is expected");
        }

        IEnumerable<string> Given(params string[] names) => names.Select(name => $"{plugin}.{name}").Where(reader.Config.HasPath);
    }

    /// <summary>
    /// Refuses settings that select other tables than those that AkkaRaft sets up. With other values, the plugin would miss the tables or
    /// the connections that were prepared for it.
    /// </summary>
    private static void CheckTables(SettingsReader reader, string plugin, string orElse)
    {
        Require("plugin-id", plugin);
        Require("table-mapping", "default");
        Require("default.schema-name", "");
        Require("default.journal.table-name", "journal");
        Require("default.tag.table-name", "tags");
        Require("tag-write-mode", "TagTable");
        Require("default.journal.use-writer-uuid-column", "on", "true");
        Require("delete-compatibility-mode", "off", "false");
        RequireColumns("default.journal.columns");
        RequireColumns("default.tag.columns");

        // With one exception, the plugin names each column after its key.
        void RequireColumns(string section)
        {
            foreach (var column in reader.Config.GetValue($"{plugin}.{section}")?.GetObject()?.Items.Keys.ToList() ?? [])
            {
                Require($"{section}.{column}", column == "tag-value" ? "tag" : column.Replace('-', '_'));
            }
        }

        void Require(string key, params string[] allowed) => reader.Require(
            allowed.Contains(reader.Config.GetString($"{plugin}.{key}") ?? ""),
            $"{plugin}.{key}",
            $"AkkaRaft sets up this journal's tables and connections itself. Remove this setting{orElse}");
    }

    /// <summary>Checks that a segment fits in min-free-disk, because the file journal rewrites a segment at startup.</summary>
    private static void CheckSegmentSize(Config config, string key, RaftSettings settings)
    {
        // The journal plugin reports an invalid size itself.
        var size = HoconValues.SizeOf(config.GetString(key) ?? "");
        if (settings is { MinFreeDiskBytes: > 0 and var free, DiskDirectory.Length: > 0 } && size > free)
        {
            var expected = $"at most akka-raft.min-free-disk ({free >> 10} KiB) is expected: a restart needs room for one segment";
            throw new RaftConfigurationException(key, config.GetString(key), expected);
        }
    }

    /// <summary>Returns why the SQLite database would not survive a restart, or null if it is durable.</summary>
    private static string? WhyVolatile(string connection)
    {
        var parts = new DbConnectionStringBuilder();
        try
        {
            parts.ConnectionString = connection;
        }
        catch (ArgumentException cause)
        {
            return $"it is not a valid connection string ({cause.Message})";
        }

        var mode = parts.TryGetValue("Mode", out var value) ? value.ToString() : "";
        var source = SqliteFileIn(parts);
        if (source.Length == 0)
        {
            return "it names no file, so the data is lost when the connection closes";
        }

        // In a plain path, these words are only the name of a folder.
        var uri = source.StartsWith("file:", StringComparison.OrdinalIgnoreCase) ? source : "";
        return source.Equals(":memory:", StringComparison.OrdinalIgnoreCase)
            || uri.Contains(":memory:", StringComparison.OrdinalIgnoreCase)
            || uri.Contains("mode=memory", StringComparison.OrdinalIgnoreCase)
            || string.Equals(mode, "Memory", StringComparison.OrdinalIgnoreCase)
            ? "a server with an in-memory database forgets its vote and its log when it stops"
            : null;
    }

    private static Type LoadType(SettingsReader reader, string key)
    {
        try
        {
            var className = reader.Text(key);
            return Type.GetType(className) ?? throw reader.Wrong(key, className.Split(',', StringSplitOptions.TrimEntries) switch
            {
                [_, { Length: > 0 } assembly, ..] when CanLoad(assembly) => $"the assembly {assembly} has no such class",
                [_, { Length: > 0 } assembly, ..] => $"{assembly} is missing: add the package {assembly}",
                _ => "the assembly name is missing: 'Namespace.Class, Assembly' is expected",
            });
        }
        catch (Exception cause) when (cause is FileLoadException or BadImageFormatException)
        {
            throw reader.Wrong(key, $"its assembly cannot be loaded ({cause.Message})", cause);
        }
    }

    private static bool CanLoad(string assembly)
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

    private sealed record SqlProvider(string Prefix, string[] Packages);
}
