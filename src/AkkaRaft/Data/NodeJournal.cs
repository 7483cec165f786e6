using System.Reflection;
using Akka.Configuration;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal;
using AkkaRaft.Journal.Files;
using AkkaRaft.Settings;

namespace AkkaRaft.Data;

/// <summary>
/// Reads the data directory and the journal from a node's HOCON, for the program, a host and a plain actor system. The result is the
/// <see cref="RaftJournal"/> that <c>UseSqlite</c>, <c>UsePostgreSql</c> or <c>UseFileJournal</c> would select.
/// </summary>
internal static class NodeJournal
{
    public const string SqlPlugin = "akka.persistence.journal.sql";

    private const string FilePlugin = "akka.persistence.journal.file-journal";
    private const string AkkasKey = "akka.persistence.journal.plugin";

    /// <summary>The key of a named state machine's directory, or of the default one's.</summary>
    public static string DirectoryKey(string? name) => $"{NamedSettings.SectionOf(name)}.data-directory";

    /// <summary>Returns the full path of the data directory, or null if the configuration names none.</summary>
    public static string? DirectoryIn(Config config, string? name = null) =>
        new SettingsReader(config).OptionalText(DirectoryKey(name)) is { Length: > 0 } path ? Path.GetFullPath(path) : null;

    /// <summary>Returns the journal of a server that has a data directory. The default is SQLite, in that directory.</summary>
    /// <exception cref="RaftConfigurationException">The journal's package is missing.</exception>
    public static RaftJournal Of(Config config, string? name = null)
    {
        var key = PluginKey(config, name);
        var plugin = config.GetString(key) is { Length: > 0 } selected ? selected : RaftJournal.SqlPlugin;
        if (Guarded(config, key, plugin, DirectoryIn(config, name)!)?.Under(plugin) is not { } journal)
        {
            // A journal of the user's may keep its files under any name, so no other journal is looked for.
            return new RaftJournal(plugin, Config.Empty, Config.Empty);
        }

        journal.FindOthers = directory => OthersOf(config, name, directory);
        return name is not null && plugin is RaftJournal.SqlPlugin or FilePlugin ? journal.CopyFor(name) : journal;
    }

    /// <summary>
    /// Like <see cref="Of"/>, for an actor system that may have persistent actors. A SQLite file cannot be shared, so the server leaves
    /// that of Akka's default journal to them, unless its log is there.
    /// </summary>
    /// <exception cref="RaftConfigurationException">The journal's package is missing, or that file cannot be read.</exception>
    public static RaftJournal NextToApplication(Config config, string? name)
    {
        var journal = Of(config, name);
        if (PluginKey(config, name) != AkkasKey || journal is not { Files: ISharedJournalFile file, Plugin: not RaftJournal.SqlPlugin }
            || BelongsToServer(config, journal.Plugin, file))
        {
            return journal;
        }

        return Of(new HoconLines().Add(PluginChecks.JournalKey, RaftJournal.SqlPlugin).ToConfig().WithFallback(config));
    }

    /// <summary>Adds the journal's settings, and puts the snapshots into the data directory unless they have another place.</summary>
    public static Config AddTo(Config config, RaftJournal journal, string? name = null)
    {
        var directory = DirectoryIn(config, name)!;
        var derived = new HoconLines();
        if (config.GetString(PluginKey(config, name)) != journal.Plugin)
        {
            derived.Add("akka-raft.journal-plugin-id", journal.Plugin);
        }

        AddDefault("disk-directory", directory);
        AddDefault("snapshot-directory", Path.Combine(directory, "snapshots"));
        return derived.ToConfig(name).WithFallback(journal.Settings.WithFallback(config)).WithFallback(journal.Defaults);

        void AddDefault(string key, string value)
        {
            if (!DefaultValue.IsOverridden(config, $"{NamedSettings.SectionOf(name)}.{key}"))
            {
                derived.Add($"akka-raft.{key}", value);
            }
        }
    }

    /// <summary>Throws if HOCON names another directory than the one that was read before the actor system existed.</summary>
    public static void RequireRead(Config config, string? name, string? read, string howToRead)
    {
        if (DirectoryIn(config, name) is { } named && named != read)
        {
            throw new RaftConfigurationException(DirectoryKey(name), $"'{named}'", $"it has not been read. {howToRead}");
        }
    }

    /// <summary>Throws for a server without a data directory, unless it is in a test.</summary>
    public static void RefuseMissingDirectory(Config config, string? name, string howToRead)
    {
        RequireRead(config, name, read: null, howToRead);
        if (!SettingsReader.WithDefaults(name is null ? config : NamedSettings.Of(config, name)).Switch("akka-raft.allow-volatile-journal"))
        {
            throw new RaftConfigurationException(
                DirectoryKey(name), "missing", $"a server needs a folder of its own, for its lock and its snapshots. Set it. {howToRead}");
        }
    }

    private static string PluginKey(Config config, string? name)
    {
        var own = $"{NamedSettings.SectionOf(name)}.journal-plugin-id";
        return name is null && string.IsNullOrEmpty(config.GetString(own)) && config.HasPath(AkkasKey) ? AkkasKey : own;
    }

    /// <summary>Whether the file of Akka's default journal is the server's, and not the application's.</summary>
    private static bool BelongsToServer(Config config, string plugin, ISharedJournalFile file)
    {
        // Code selects the database of such a section, as WithSqlPersistence does with DataOptions. Any log is in the data directory.
        if (string.IsNullOrEmpty(config.GetString($"{plugin}.connection-string")))
        {
            return false;
        }

        try
        {
            // The program's own files name the usual place. Any other file is searched only while that place has no journal.
            var usual = RaftJournal.SqliteFileIn(DirectoryIn(config)!);
            return file.Is(usual) || (JournalCopy.SizeOf(usual) == 0 && file.HasLog());
        }
        catch (RaftJournalException failure)
        {
            throw new RaftConfigurationException(
                PluginChecks.JournalKey,
                "empty",
                $"the server cannot tell whether its log is in Akka's default journal. {failure.Message} If it is, set this key to"
                + $" {plugin}. Otherwise set it to {RaftJournal.SqlPlugin}",
                failure);
        }
    }

    /// <summary>Returns the journal with our safeguards for a plugin's section, or null if we have none for it.</summary>
    private static RaftJournal? Guarded(Config config, string key, string plugin, string directory)
    {
        var className = Text("class").Split(',')[0].Trim();
        if (plugin == FilePlugin || className == typeof(FileJournal).FullName)
        {
            return new FilesRaftJournal(Text("directory") is { Length: > 0 } folder ? folder : Path.Combine(directory, "file-journal"));
        }

        if (plugin is not (SqlPlugin or RaftJournal.SqlPlugin) && className != "Akka.Persistence.Sql.Journal.SqlWriteJournal")
        {
            return null;
        }

        return (Text("provider-name"), Text("connection-string")) switch
        {
            ("" or "SQLite.MS", "") => Load("Sqlite", RaftJournal.SqliteConnectionString(directory)),
            ("SQLite" or "SQLite.MS", var connection) => Load("Sqlite", connection),
            var (provider, connection) when provider.StartsWith("PostgreSQL", StringComparison.Ordinal) => Load("PostgreSql", connection),
            ("", _) => throw new RaftConfigurationException($"{plugin}.provider-name", "''", "SQLite.MS or PostgreSQL.15 is expected"),
            _ => null,
        };

        string Text(string setting) => new SettingsReader(config).OptionalText($"{plugin}.{setting}");

        // The SQL journals' packages depend on this one, so they are loaded by name, as Akka loads their plugins.
        RaftJournal Load(string kind, string location)
        {
            var package = $"AkkaRaft.Journal.{kind}";
            var orElse = key == AkkasKey && kind != "Sqlite" ? $". {PluginChecks.IfApplicationsJournal}" : "";
            var type = Type.GetType($"{package}.{kind}RaftJournal, {package}")
                ?? throw new RaftConfigurationException(key, $"'{plugin}'", $"{package} is missing: add the package {package}{orElse}");
            return (RaftJournal)type.GetConstructor([typeof(string)])!.Invoke(BindingFlags.DoNotWrapExceptions, null, [location], null);
        }
    }

    /// <summary>The usual places of a journal, and those that the sections of the other plugins name.</summary>
    private static List<OtherJournal> OthersOf(Config config, string? name, DataDirectory directory)
    {
        var key = PluginKey(config, name);
        var forSqlite = $"Set {key} to {SqlPlugin}, with SQLite.MS as its provider-name and that file in its connection-string";
        var forFileJournal = $"Set {key} to {FilePlugin}, and its directory to the parent of that folder";
        List<OtherJournal> others = [.. directory.KnownJournals(forSqlite, forFileJournal)];

        // A server with a plugin id of its own leaves the other sections to the application, or to another state machine.
        if (key != AkkasKey)
        {
            return others;
        }

        if (SqliteFileOf(config) is { Length: > 0 } file)
        {
            others.Add(new OtherJournal(file, forSqlite));
        }

        if (config.GetString($"{FilePlugin}.directory") is { Length: > 0 } folder)
        {
            others.Add(new OtherJournal(Path.Combine(folder, FileNames.Of(directory.Owner.Server)), forFileJournal));
        }

        return others;
    }

    private static string? SqliteFileOf(Config config)
    {
        try
        {
            return PluginChecks.SqliteFileIn(new() { ConnectionString = config.GetString($"{SqlPlugin}.connection-string") });
        }
        catch (ArgumentException)
        {
            // A malformed connection string names no file. It is refused if its plugin is selected.
            return null;
        }
    }
}
