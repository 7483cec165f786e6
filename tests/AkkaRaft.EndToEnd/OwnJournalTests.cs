using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Configuration;
using Akka.Pattern;
using Akka.Persistence;
using Akka.Persistence.Sql;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.EndToEnd;

/// <summary>A server in a program that has persistent actors of its own, with the journal section that the README shows.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class OwnJournalTests
{
    private const string NoPluginId = "akka-raft.journal-plugin-id = \"\"";
    private const string OnDefaultJournal = "akka-raft.journal-plugin-id = akka.persistence.journal.sql";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task The_failures_of_the_programs_own_actors_do_not_cut_the_server_off_from_its_journal()
    {
        using var folder = new TemporaryFolder();
        var system = ActorSystem.Create("app", Raft.CreateSetup(ConfigIn(folder.Path)));
        try
        {
            var raft = Raft.Start(system, () => new Counter());
            await Raft.WhenStarted(raft).WaitAsync(Timeout);
            using var client = RaftClient.Create(system, "akka://app");
            Assert.Equal(5, (await client.ProposeAsync<long>(5L)).Result);

            // Both start with an empty journal, so the second one's record gets the same sequence number as the first one's.
            var first = await StartAsync(system, "twin");
            var second = await StartAsync(system, "twin");
            var innocent = await StartAsync(system, "innocent");
            Assert.Equal("written", await first.Ask("one", Timeout));
            Assert.IsType<SqliteException>(await second.Ask("other", Timeout));
            Assert.IsType<OpenCircuitException>(await innocent.Ask("third", Timeout));

            Assert.Equal(7, (await client.ProposeAsync<long>(2L)).Result);
            await Raft.StopAsync(raft).WaitAsync(Timeout);
        }
        finally
        {
            await system.Terminate();
            SqliteConnection.ClearAllPools();
        }
    }

    /// <summary>Regression: the server took the program's database, and the program's first write failed.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_server_without_a_plugin_id_leaves_the_default_journal_to_the_program(bool hasEvents)
    {
        using var folder = new TemporaryFolder();
        if (hasEvents)
        {
            await AddAndPersistAsync(folder.Path, settings: "");
            Directory.Delete(Path.Combine(folder.Path, "raft"), recursive: true);
        }

        Assert.Equal((5, "written"), await AddAndPersistAsync(folder.Path, NoPluginId));
        Assert.Equal((10, "written"), await AddAndPersistAsync(folder.Path, NoPluginId));
        Assert.Equal((15, "written"), await AddAndPersistAsync(folder.Path, settings: ""));
    }

    [Fact]
    public async Task A_server_without_a_plugin_id_finds_its_log_in_the_default_journal_even_without_an_end_mark()
    {
        using var folder = new TemporaryFolder();
        await AddAndPersistAsync(folder.Path, OnDefaultJournal);

        // Early formats had no end mark.
        File.Delete(Path.Combine(folder.Path, "app.db-end"));

        Assert.Equal(10, (await AddAndPersistAsync(folder.Path, NoPluginId)).Sum);
        Assert.False(File.Exists(Path.Combine(folder.Path, "raft", "raft.db")));
    }

    [Fact]
    public void A_default_journal_that_cannot_be_read_is_neither_taken_nor_ignored()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(Path.Combine(folder.Path, "app.db"), new string('x', 4096));
        var config = ConfigurationFactory.ParseString(NoPluginId).WithFallback(ConfigIn(folder.Path));

        Assert.Equal("akka-raft.journal-plugin-id", Assert.Throws<RaftConfigurationException>(() => Raft.CreateSetup(config)).Key);
    }

    /// <summary>Regression: the error read as if the server had to move to another plugin, where its log was then missing.</summary>
    [Fact]
    public async Task A_server_that_has_taken_the_default_journal_keeps_its_log_if_the_user_follows_the_error()
    {
        using var folder = new TemporaryFolder();
        await AddAndPersistAsync(folder.Path, OnDefaultJournal);
        var (_, refused) = await AddAndPersistAsync(folder.Path, NoPluginId);
        Assert.Contains("set akka-raft.journal-plugin-id to this plugin", Assert.IsType<RaftJournalException>(refused).Message);

        var moved = await Assert.ThrowsAsync<DataDamagedException>(() => AddAndPersistAsync(folder.Path, settings: ""));
        Assert.Contains("change it back", moved.Message);

        var advised =
            $$"""
              akka-raft.journal-plugin-id = "akka.persistence.journal.sql"
              akka.persistence.journal {
                plugin = "akka.persistence.journal.app"
                app {
                  class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
                  provider-name = "SQLite.MS"
                  connection-string = "Data Source={{Path.Combine(folder.Path, "new.db")}}"
                }
              }
              """;
        Assert.Equal((15, "written"), await AddAndPersistAsync(folder.Path, advised));
    }

    /// <summary>Starts the program, adds 5, and persists an event. Returns the sum and the outcome of that write.</summary>
    private static async Task<(long Sum, object Outcome)> AddAndPersistAsync(string folder, string settings)
    {
        var config = ConfigurationFactory.ParseString(settings).WithFallback(ConfigIn(folder));
        var system = ActorSystem.Create("app", Raft.CreateSetup(config));
        try
        {
            await Raft.WhenStarted(Raft.Start(system, () => new Counter())).WaitAsync(Timeout);
            using var client = RaftClient.Create(system, "akka://app");
            var sum = (await client.ProposeAsync<long>(5L)).Result;
            var writer = await StartAsync(system, "cart");
            return (sum, await writer.Ask("an item", Timeout));
        }
        finally
        {
            await system.Terminate();
            SqliteConnection.ClearAllPools();
        }
    }

    private static async Task<IActorRef> StartAsync(ActorSystem system, string persistenceId)
    {
        var recovered = new TaskCompletionSource();
        var writer = system.ActorOf(Props.Create(() => new Writer(persistenceId, recovered)));
        await recovered.Task.WaitAsync(Timeout);
        return writer;
    }

    private static Config ConfigIn(string folder)
    {
        return ConfigurationFactory.ParseString(
            $$"""
              akka-raft.data-directory = "{{Path.Combine(folder, "raft")}}"
              akka { loglevel = WARNING, stdout-loglevel = OFF }
              akka.persistence.journal {
                plugin = "akka.persistence.journal.sql"
                sql {
                  provider-name = "SQLite.MS"
                  connection-string = "Data Source={{Path.Combine(folder, "app.db")}}"
                  circuit-breaker { max-failures = 1, reset-timeout = 1h }
                }
              }
              akka-raft {
                cluster-id = app, server-id = only, journal-plugin-id = "akka.persistence.journal.raft-sql"
                members { only = "akka://app" }
              }
              """).WithFallback(SqlPersistence.DefaultConfiguration);
    }

    private sealed class Counter : IStateMachine
    {
        private long _value;

        public object? Apply(LogIndex index, object command) => _value += (long)command;

        public object? Query(object query) => _value;
    }

    /// <summary>Replies to each string with the outcome of its write.</summary>
    private sealed class Writer : ReceivePersistentActor
    {
        private IActorRef _asker = ActorRefs.Nobody;

        public Writer(string persistenceId, TaskCompletionSource recovered)
        {
            PersistenceId = persistenceId;
            SnapshotPluginId = "akka-raft.no-snapshot-store";
            Recover<RecoveryCompleted>(_ => recovered.SetResult());
            RecoverAny(_ => { });
            Command<string>(text =>
            {
                _asker = Sender;
                Persist(text, _ => _asker.Tell("written"));
            });
        }

        public override string PersistenceId { get; }

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => _asker.Tell(cause);
    }
}
