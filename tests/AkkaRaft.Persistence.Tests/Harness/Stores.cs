using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Sql;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Persistence.Tests.Harness;

/// <summary>Configures hosts with one of the two plugins.</summary>
public static class Stores
{
    public const string Quiet = "akka.stdout-loglevel = OFF, akka.log-dead-letters = off";

    /// <summary>The guide's longer timeouts. The start of a majority on a busy machine can take longer than the defaults allow.</summary>
    public const string Patient =
        """
        akka-raft.state-machines.persistence.client.timeout = 70s
        akka.persistence.snapshot-store.raft.circuit-breaker.call-timeout = 75s
        akka.persistence.journal.raft { circuit-breaker.call-timeout = 75s, recovery-event-timeout = 80s }
        """;

    /// <summary>A store of one server.</summary>
    public static AkkaConfigurationBuilder WithOwnStore(
        this AkkaConfigurationBuilder akka, TestHosts hosts, string hocon = "", int node = 0) => akka
        .WithTestSettings(RaftPersistence.JournalId, hocon)
        .WithRaftPersistence(raft => OneServer(raft, hosts, node));

    public static void OneServer(RaftServerOptions raft, TestHosts hosts, int node = 0)
    {
        raft.ServerId = "a";
        raft.AddMembers($"a=127.0.0.1:{hosts.PortOf(node)}").UseFileJournal(hosts.PathOf($"store-{node}"));
    }

    public static AkkaConfigurationBuilder WithTestSettings(this AkkaConfigurationBuilder akka, string journal, string hocon = "") => akka
        .WithRaftLogging()
        .AddHocon($"{Quiet}, akka-raft.listen-before-forming = 1ms", HoconAddMode.Prepend)
        .AddHocon($"{RaftReadJournal.Identifier}.refresh-interval = 50ms", HoconAddMode.Prepend)
        .AddHocon($"{Events.Hocon(journal)}\n{hocon}", HoconAddMode.Prepend);

    /// <summary>Akka.Persistence.Sql on a file, as the default plugins.</summary>
    public static AkkaConfigurationBuilder WithSqlite(this AkkaConfigurationBuilder akka, string file, string hocon = "") =>
        akka.WithSql($"{SqlSettings(file)}\n{hocon}");

    /// <summary>The same on the database that the HOCON names.</summary>
    public static AkkaConfigurationBuilder WithSql(this AkkaConfigurationBuilder akka, string hocon) => akka
        .WithTestSettings(SqlPersistence.JournalConfigPath, hocon)
        .AddHocon(
            $"""
            akka.persistence.journal.plugin = "{SqlPersistence.JournalConfigPath}"
            akka.persistence.snapshot-store.plugin = "{SqlPersistence.SnapshotStoreConfigPath}"
            """,
            HoconAddMode.Prepend)
        .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append)
        .WithRemoting("127.0.0.1", 0);

    public static string SqlSettings(string file) => SqlSettings("SQLite.MS", $"Data Source={file};Pooling=false");

    public static string SqlSettings(string provider, string connectionString)
    {
        var database = $"provider-name = \"{provider}\", connection-string = {HoconText.Quote(connectionString)}";
        return $$"""
            {{SqlPersistence.JournalConfigPath}} { {{database}} }
            {{SqlPersistence.SnapshotStoreConfigPath}} { {{database}} }
            {{SqlPersistence.QueryConfigPath}} { {{database}}, refresh-interval = 50ms, journal-sequence-retrieval.query-delay = 10ms }
            """;
    }

    public static void AddHealthChecks(IServiceCollection services) => services.AddHealthChecks().AddRaft();

    public static IActorRef Journal(this ActorSystem system) => Akka.Persistence.Persistence.Instance.Apply(system).JournalFor("");

    public static IActorRef SnapshotStore(this ActorSystem system) =>
        Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor("");
}
