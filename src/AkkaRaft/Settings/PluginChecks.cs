using System.Data.Common;

namespace AkkaRaft.Settings;

internal static class PluginChecks
{
    private const string DefaultJournal = "akka.persistence.journal.inmem";
    private const string JournalFallback = "akka.persistence.journal-plugin-fallback";
    private static readonly string[] VolatileJournals = ["MemoryJournal", "SharedMemoryJournal"];
    private static readonly string[] SqliteSources = ["Data Source", "DataSource", "Filename", "FullUri"];

    public static string JournalOf(Akka.Configuration.Config config, RaftSettings settings)
    {
        var plugin = settings.JournalPluginId.Length > 0
            ? settings.JournalPluginId
            : config.GetString("akka.persistence.journal.plugin") ?? "";
        return plugin.Length > 0 ? plugin : DefaultJournal;
    }

    public static void CheckJournal(SettingsReader reader, RaftSettings settings)
    {
        var config = reader.Config.WithFallback(Akka.Persistence.Persistence.DefaultConfig());
        var plugin = JournalOf(config, settings);
        if (!config.HasPath(plugin))
        {
            throw new RaftConfigurationException("akka-raft.journal-plugin-id", $"'{plugin}'", "the configuration has no such section");
        }

        var className = (config.GetString($"{plugin}.class", "") ?? "").Split(',')[0].Trim();
        if (className.Length == 0)
        {
            throw new RaftConfigurationException(
                $"{plugin}.class", "missing", "the journal's class is expected. Add its package's default configuration as a fallback");
        }

        var isAllowed = reader.Switch("akka-raft.allow-volatile-journal");
        if (!isAllowed && VolatileJournals.Contains(className.Split('.')[^1]))
        {
            throw new RaftConfigurationException(
                "akka-raft.journal-plugin-id",
                $"'{plugin}', a journal in memory",
                "a server that uses it forgets its vote and its log when it stops. Name a durable journal here or in "
                + "akka.persistence.journal.plugin, or set akka-raft.allow-volatile-journal = on in a test");
        }

        var connection = config.GetString($"{plugin}.connection-string", "") ?? "";
        var engine = $"{className} {config.GetString($"{plugin}.provider-name", "")}";
        if (!isAllowed && engine.Contains("sqlite", StringComparison.OrdinalIgnoreCase) && WhyVolatile(connection) is { } why)
        {
            throw new RaftConfigurationException(
                $"{plugin}.connection-string",
                $"'{connection}'",
                $"{why}. Set Data Source to the path of a file, or set akka-raft.allow-volatile-journal = on in a test");
        }

        CheckSegmentSize(config, $"{plugin}.segment-size", settings);
        var modeKey = config.HasPath($"{plugin}.replay-filter.mode")
            ? $"{plugin}.replay-filter.mode"
            : $"{JournalFallback}.replay-filter.mode";
        var mode = config.GetString(modeKey, "repair-by-discard-old");
        if (mode != "fail")
        {
            throw new RaftConfigurationException(
                $"{plugin}.replay-filter.mode",
                $"'{mode}'",
                "it must be 'fail': a journal that was written by two servers must not be repaired by guessing");
        }
    }

    /// <summary>The raft-log journal rewrites its last segment at each start, even if the disk counts as full.</summary>
    private static void CheckSegmentSize(Akka.Configuration.Config config, string key, RaftSettings settings)
    {
        try
        {
            if (settings is { MinFreeDiskBytes: > 0 and var free, DiskDirectory.Length: > 0 } && config.GetByteSize(key, null) > free)
            {
                throw new RaftConfigurationException(
                    key,
                    config.GetString(key),
                    $"at most akka-raft.min-free-disk ({free >> 10} KiB) is expected: a restart needs room for one segment");
            }
        }
        catch (Exception failure) when (failure is FormatException or OverflowException)
        {
            // The journal refuses a value that is not a size.
        }
    }

    /// <summary>Null if the SQLite database is durable. An unnamed database is deleted with its connection.</summary>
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
        var source = SqliteSources.Select(key => parts.TryGetValue(key, out var named) ? named.ToString() : null)
            .FirstOrDefault(named => named is not null)?.Trim() ?? "";
        if (source.Length == 0)
        {
            return "it names no file, so the data is lost when the connection closes";
        }

        return source.Contains(":memory:", StringComparison.OrdinalIgnoreCase)
            || source.Contains("mode=memory", StringComparison.OrdinalIgnoreCase)
            || string.Equals(mode, "Memory", StringComparison.OrdinalIgnoreCase)
            ? "a server with a database in memory forgets its vote and its log when it stops"
            : null;
    }

    public static void CheckDispatchers(SettingsReader reader, RaftSettings settings)
    {
        CheckDispatcher(reader, "akka-raft.dispatcher", settings.Dispatcher);
        CheckDispatcher(reader, "akka-raft.state-machine-dispatcher", settings.StateMachineDispatcher);
        CheckDispatcher(reader, "akka-raft.snapshot-dispatcher", settings.SnapshotDispatcher);
    }

    public static void CheckDispatcher(SettingsReader reader, string key, string section)
    {
        var config = reader.Config
            .WithFallback(Akka.Persistence.Persistence.DefaultConfig())
            .WithFallback(Akka.Configuration.ConfigurationFactory.Default());
        if (section.Length == 0 || !config.HasPath($"{section}.type"))
        {
            throw reader.Wrong(key, "the path of a dispatcher's section is expected, and no such section with a `type` exists");
        }
    }
}
