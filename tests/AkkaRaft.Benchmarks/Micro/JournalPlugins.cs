using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Configuration;

namespace AkkaRaft.Benchmarks.Micro;

/// <summary>The journals that are measured. Another one gets a name and a setup here, and is in all benchmarks of journals.</summary>
internal static class JournalPlugins
{
    /// <summary>Akka.Persistence.Sql on SQLite, as <c>hocon/cluster.conf</c> has it.</summary>
    private const string Sqlite = "sqlite";

    private const string ServerId = "micro";

    /// <summary>The names.</summary>
    public static IReadOnlyList<string> Names => [Sqlite];

    /// <summary>The setup of an actor system with a new journal.</summary>
    /// <param name="name">One of <see cref="Names"/>.</param>
    /// <param name="folder">The folder for its files.</param>
    public static ActorSystemSetup Open(string name, string folder)
    {
        if (name != Sqlite)
        {
            throw new ArgumentException($"There is no journal '{name}'.", nameof(name));
        }

        var common = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "hocon", "cluster.conf"));
        var config = ConfigurationFactory.ParseString($$"""
            {{common}}
            akka-raft.server-id = {{ServerId}}
            akkaraft.data-directory = "{{folder}}"
            akka { actor.provider = local, loglevel = ERROR, stdout-loglevel = OFF }
            """).WithKeyValue();
        var journal = NodeJournal.Of(config);
        journal.Prepare(new Core.ServerId(ServerId));
        var whole = journal.Settings.WithFallback(config).WithFallback(journal.Defaults);
        return ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(whole), journal.SetupFor([]));
    }
}
