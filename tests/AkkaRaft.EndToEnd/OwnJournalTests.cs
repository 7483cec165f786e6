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
              akkaraft.data-directory = "{{Path.Combine(folder, "raft")}}"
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
