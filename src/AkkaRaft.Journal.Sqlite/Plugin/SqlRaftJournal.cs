using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence.Sql.Config;
using LinqToDB;

namespace AkkaRaft.Journal.Sqlite.Plugin;

/// <summary>An instance of Akka.Persistence.Sql with connections of its own. The PostgreSQL package compiles this folder too.</summary>
internal abstract class SqlRaftJournal(string provider, string connectionString, Config defaults)
    : RaftJournal(SqlPlugin, SqlSettings(provider, connectionString), PluginClass.WithFallback(defaults))
{
    private static Config PluginClass => $"{SqlPlugin}.class = \"{typeof(HostedSqlWriteJournal).AssemblyQualifiedName}\"";

    public sealed override Setup SetupFor(IEnumerable<Setup> existing)
    {
        // An actor system keeps only the last setup of each type. If the application already has a MultiDataOptionsSetup, add to that one.
        var connections = existing.OfType<MultiDataOptionsSetup>().LastOrDefault() ?? new MultiDataOptionsSetup();
        connections.AddDataOptions(Plugin, CreateOptions());
        return connections;
    }

    public sealed override void CheckSetup(ActorSystem system)
    {
        HostedSqlWriteJournal.OptionsOf(system, Plugin);
        var className = system.Settings.Config.GetString($"{Plugin}.class");
        if (HostedSqlWriteJournal.HasGlobalOptions(system) && className != typeof(HostedSqlWriteJournal).AssemblyQualifiedName)
        {
            throw new RaftJournalException(
                $"The application's {nameof(DataOptionsSetup)} would move the journal to another database. Remove {Plugin}.class.");
        }
    }

    protected abstract DataOptions CreateOptions();
}
