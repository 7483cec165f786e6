using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Sql.Config;
using Akka.Persistence.Sql.Journal;
using LinqToDB;

namespace AkkaRaft.Journal.Sqlite.Plugin;

/// <summary>The journal of Akka.Persistence.Sql in a user's host. It overrides nothing, and only stays on its own database.</summary>
/// <remarks>
/// Version 1.5.73 applies the application's <see cref="DataOptionsSetup"/> to all its instances, and then ignores their own options. No
/// public member can undo that. Delete this class when tests/Upstream/akka-persistence-sql-global-options-win.sh says so.
/// </remarks>
internal sealed class HostedSqlWriteJournal : SqlWriteJournal
{
    private static readonly FieldInfo? ConfigField = typeof(SqlWriteJournal)
        .GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
        .FirstOrDefault(field => field.FieldType == typeof(JournalConfig));

    public HostedSqlWriteJournal(Config config)
        : base(config)
    {
        if (HasGlobalOptions(Context.System))
        {
            // The plugin first connects in PreStart.
            var own = OptionsOf(Context.System, config.GetString("plugin-id"));
            var moved = (JournalConfig)ConfigField!.GetValue(this)!;
            ConfigField.SetValue(this, moved.WithDataOptions(own));
        }
    }

    /// <summary>Returns the connection options of a server's plugin.</summary>
    /// <exception cref="RaftJournalException">The plugin would not get them.</exception>
    public static DataOptions OptionsOf(ActorSystem system, string plugin)
    {
        if (HasGlobalOptions(system) && ConfigField is null)
        {
            throw new RaftJournalException(
                $"With this version of Akka.Persistence.Sql, a {nameof(DataOptionsSetup)} could move the journal to another database."
                + $" Replace it with a {nameof(MultiDataOptionsSetup)}, and add that before WithRaft.");
        }

        var connections = system.Settings.Setup.Get<MultiDataOptionsSetup>();
        if (!connections.HasValue || !connections.Value.TryGetDataOptionsFor(plugin, out var options))
        {
            throw new RaftJournalException(
                $"Another {nameof(MultiDataOptionsSetup)} has replaced the journal's connection options. Add that setup before WithRaft,"
                + " or pass it to Raft.CreateSetup.");
        }

        return options!;
    }

    public static bool HasGlobalOptions(ActorSystem system) => system.Settings.Setup.Get<DataOptionsSetup>().HasValue;
}
