using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Streams.Dsl;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using AkkaRaft.Journal.Files;
using AkkaRaft.Persistence;
using AkkaRaft.Persistence.Import;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Persistence;

/// <summary>The store of Akka.Persistence with the program <c>akkaraft</c>, and with a real database to import.</summary>
[Trait("Lane", "nightly-persistence")]
public sealed class PersistenceOperationsTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_commands_of_akkaraft_work_with_and_without_a_host(bool hasHost)
    {
        await using var hosts = new TestHosts();
        var system = hasHost ? await StartHostAsync(hosts) : StartPlain(hosts);
        await RaftPersistence.Get(system).Client.WhenReadyAsync().WaitAsync(Eventually.Timeout);
        Assert.Equal(1, await AddAsync(system));
        string[] store = ["--contact", $"app@127.0.0.1:{hosts.PortOf(0)}", "--name", "persistence", "--timeout", "40"];

        Assert.Contains("leads in term", (await CommandLineRun.RunAsync(["status", .. store])).AssertSucceeded());
        (await CommandLineRun.RunAsync(["backup", hosts.PathOf("backup"), .. store])).AssertSucceeded();

        var report = RaftData.InspectBackup(hosts.PathOf("backup"), RaftPersistence.CreateStateMachine());
        Assert.Null(report.Error);
        Assert.NotEqual(0, report.Rows);
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task A_journal_on_PostgreSQL_is_imported_with_its_tags_and_snapshots()
    {
        await using var postgres = await PostgresServer.StartNewAsync();
        await using var hosts = new TestHosts();
        var database = $"provider-name = \"PostgreSQL.15\", connection-string = \"{postgres.ConnectionString};Database=postgres\"";
        var sql = $"akka.persistence.journal.sql {{ {database} }}\nakka.persistence.snapshot-store.sql {{ {database} }}";
        var old = hosts.StartSystem(ConfigurationFactory.ParseString(
            $"""
            akka.loglevel = OFF
            akka.persistence.journal.plugin = {SqlPersistence.JournalConfigPath}
            akka.persistence.snapshot-store.plugin = {SqlPersistence.SnapshotStoreConfigPath}
            {sql}
            """).WithFallback(SqlPersistence.DefaultConfiguration));
        await AddAsync(old);
        await AddAsync(old);
        await old.Terminate();
        var system = await StartHostAsync(hosts, sql);

        Assert.Equal(new ImportResult(PersistenceIds: 1, Events: 2, Snapshots: 2), await SqlImport.RunAsync(system));

        Assert.Equal(3, await AddAsync(system));
        var tagged = await system.ReadJournalFor<RaftReadJournal>(RaftReadJournal.Identifier)
            .CurrentEventsByTag("added", Offset.Sequence(1))
            .RunWith(Sink.Seq<EventEnvelope>(), system);
        Assert.Equal([2, 3], tagged.Select(envelope => envelope.SequenceNr));
    }

    private static Task<int> AddAsync(ActorSystem system) => system.ActorOf(Props.Create<Counter>()).Ask<int>("add", Eventually.Timeout);

    private static async Task<ActorSystem> StartHostAsync(TestHosts hosts, string hocon = "")
    {
        var host = await hosts.StartAsync(0, akka => akka
            .WithRaftLogging()
            .AddHocon($"akka.stdout-loglevel = OFF\n{hocon}", HoconAddMode.Prepend)
            .WithRaftPersistence(raft =>
            {
                raft.ServerId = "a";
                raft.AddMembers($"a=127.0.0.1:{hosts.PortOf(0)}").UseFileJournal(hosts.PathOf("data"));
            }));
        return host.System;
    }

    /// <summary>Starts a server from the guide's HOCON, with one member.</summary>
    private static ActorSystem StartPlain(TestHosts hosts)
    {
        var page = ReadmeProgram.Read("docs/guide/persistence.md");
        var hocon = page.Split("```hocon").Single(block => block.Contains("journal-plugin-id")).Split("```")[0]
            .Replace(", b = \"127.0.0.1:5002\", c = \"127.0.0.1:5003\"", "")
            .Replace("5001", $"{hosts.PortOf(0)}")
            .Replace("data/a", hosts.PathOf("data"));
        var config = ConfigurationFactory.ParseString($"akka.loglevel = OFF\n{hocon}").WithFallback(RaftPersistence.DefaultConfig);
        var system = hosts.StartSystem(Raft.CreateSetup(config));
        Raft.Start(system, RaftPersistence.CreateStateMachine, RaftSettings.Of(system, RaftPersistence.Name).WithStateOnDisk());
        return system;
    }

    /// <summary>Persists a tagged event, saves a snapshot, and then replies with its count.</summary>
    private sealed class Counter : ReceivePersistentActor
    {
        private int _count;
        private IActorRef _caller = ActorRefs.Nobody;

        public Counter()
        {
            Recover<SnapshotOffer>(offer => _count = (int)offer.Snapshot);
            Command<string>(add => Persist(new Tagged(add, ["added"]), _ =>
            {
                _caller = Sender;
                SaveSnapshot(++_count);
            }));
            Command<SaveSnapshotSuccess>(_ => _caller.Tell(_count));
        }

        public override string PersistenceId => "counter";
    }
}
