using System.Data.Common;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.Journal;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>
/// Describes the Akka.Persistence plugin that stores a server's log. Pass it to <see cref="RaftServerOptions.UseJournal"/>. Derive from it
/// to check the storage before the server starts.
/// </summary>
/// <remarks>
/// The plugin must confirm a write only when it would survive a power cut. It must replay all confirmed records in order, or fail. It must
/// remember the highest sequence number after a deletion. Its section needs <c>replay-filter.mode = fail</c>.
/// </remarks>
/// <param name="plugin">The path of the plugin's HOCON section. Other persistent actors should not use that section.</param>
/// <param name="settings">Settings that override the application's HOCON, such as a connection string.</param>
/// <param name="defaults">Settings that the application's HOCON can override.</param>
public class RaftJournal(string plugin, Config settings, Config defaults)
{
    /// <summary>The section of <see cref="SqlDefaults"/> and <see cref="SqlSettings"/>.</summary>
    public const string SqlPlugin = "akka.persistence.journal.raft-sql";

    /// <summary>Defaults for a journal on Akka.Persistence.Sql.</summary>
    public static Config SqlDefaults => field ??= ConfigurationFactory.FromResource<RaftJournal>("AkkaRaft.sql-journal.conf");

    /// <summary>
    /// The path of the plugin's HOCON section. A named state machine uses a copy of the journal, with <c>-NAME</c> appended.
    /// </summary>
    public string Plugin { get; private set; } = plugin ?? throw new ArgumentNullException(nameof(plugin));

    /// <summary>Settings that override the application's HOCON.</summary>
    public Config Settings { get; private set; } = settings ?? throw new ArgumentNullException(nameof(settings));

    /// <summary>Settings that the application's HOCON can override.</summary>
    public Config Defaults { get; private set; } = defaults ?? throw new ArgumentNullException(nameof(defaults));

    /// <summary>
    /// The sequence number of the last record that the plugin has confirmed to the running server, or 0. Storage that ends earlier has lost
    /// records.
    /// </summary>
    protected internal long LastConfirmed { get; internal set; }

    /// <summary>The journal's local files, which AkkaRaft can copy and repair; null if it has none.</summary>
    internal IJournalFiles? Files { get; init; }

    /// <summary>Lists where an earlier journal could be, if HOCON has selected this one. Otherwise null.</summary>
    internal Func<DataDirectory, IReadOnlyList<OtherJournal>>? FindOthers { get; set; }

    /// <summary>Returns the settings for a journal on Akka.Persistence.Sql.</summary>
    /// <param name="provider">The name of a linq2db provider, such as <c>SqlServer.2022</c>.</param>
    /// <param name="connectionString">The connection string. Servers should not share a database.</param>
    /// <param name="createsTables">
    /// Whether the plugin creates missing tables, unless HOCON turns <c>auto-initialize</c> off. If false, <see cref="Prepare"/> provides
    /// the plugin's default tables, and HOCON that selects others is refused.
    /// </param>
    public static Config SqlSettings(string provider, string connectionString, bool createsTables = false) => new HoconLines()
        .Add($"{SqlPlugin}.provider-name", provider)
        .Add($"{SqlPlugin}.connection-string", connectionString?.Trim())
        .Add($"{SqlPlugin}.auto-initialize", createsTables ? null : false)
        .Add($"{SqlPlugin}.{PluginChecks.FixedTablesKey}", !createsTables)
        .ToConfig();

    /// <summary>Returns an additional actor system setup that the plugin needs, or null.</summary>
    /// <param name="existing">The setups that the application has added so far.</param>
    public virtual Setup? SetupFor(IEnumerable<Setup> existing) => null;

    /// <summary>Checks the storage before the server starts. The server's directory already exists.</summary>
    /// <exception cref="RaftJournalException">
    /// The storage cannot be used, and the host fails to start. If the inner exception is a transient <c>DbException</c>, the host starts
    /// and calls this method again each second.
    /// </exception>
    /// <exception cref="DataDamagedException">The storage has lost records.</exception>
    public virtual void Prepare(ServerId server)
    {
    }

    /// <summary>Checks that a host's system has what <see cref="SetupFor"/> has returned. A later setup may have replaced it.</summary>
    /// <exception cref="RaftJournalException">The setup is missing, and the host fails to start.</exception>
    public virtual void CheckSetup(ActorSystem system)
    {
    }

    /// <summary>Prepares the storage for the owner of a locked directory. It throws like <see cref="Prepare"/>.</summary>
    internal virtual void Open(DataDirectory directory) => Prepare(new ServerId(directory.Owner.Server));

    /// <summary>The usual place of a SQLite journal.</summary>
    internal static string SqliteFileIn(string directory) => Path.Combine(directory, "raft.db");

    /// <summary>The connection string of a SQLite journal at its usual place.</summary>
    internal static string SqliteConnectionString(string directory) => new DbConnectionStringBuilder
    {
        ["Data Source"] = SqliteFileIn(directory),

        // The wait for a lock ends before the circuit breaker's timeout, so that errors say "database is locked".
        ["Default Timeout"] = 8,
    }.ConnectionString;

    /// <summary>Whether both journals write to the same place.</summary>
    internal bool SharesStorageWith(RaftJournal other)
    {
        var own = ValuesOf(Settings, Plugin).ToList();
        return own.Count > 0 && own.SequenceEqual(ValuesOf(other.Settings, other.Plugin));
    }

    /// <summary>
    /// Returns this journal under a plugin id of its own. Akka.Persistence has one actor and one circuit breaker per plugin id, so state
    /// machines that shared one would wait for each other.
    /// </summary>
    internal RaftJournal CopyFor(string name) => Under($"{Plugin}-{name}");

    /// <summary>Returns this journal with its settings moved to another section.</summary>
    internal RaftJournal Under(string section)
    {
        var copy = (RaftJournal)MemberwiseClone();
        copy.Plugin = section;
        copy.Settings = Move(Settings);

        // Akka refuses the empty configuration as its own fallback.
        copy.Defaults = Defaults.IsEmpty ? Defaults : Move(Defaults).WithFallback(Defaults);
        return copy;

        Config Move(Config config)
        {
            var lines = new HoconLines();
            foreach (var (key, value) in ValuesOf(config, Plugin))
            {
                // Some values refer to the plugin's own section, such as its id and its dispatcher.
                var isReference = value is string text && (text == Plugin || text.StartsWith($"{Plugin}.", StringComparison.Ordinal));
                lines.Add(copy.Plugin + key, isReference ? copy.Plugin + ((string)value)[Plugin.Length..] : value);
            }

            return lines.ToConfig();
        }
    }

    /// <summary>Lists the strings and lists in a section, each with the rest of its path.</summary>
    private static IEnumerable<KeyValuePair<string, object>> ValuesOf(Config config, string section) =>
        config.HasPath(section) ? ValuesOf(config.GetValue(section), "") : [];

    private static IEnumerable<KeyValuePair<string, object>> ValuesOf(HoconValue value, string path)
    {
        if (value.IsObject())
        {
            return value.GetObject().Items.SelectMany(field => ValuesOf(field.Value, $"{path}.\"{field.Key}\""));
        }

        return [new(path, value.IsArray() ? value.GetStringList() : value.GetString())];
    }
}
