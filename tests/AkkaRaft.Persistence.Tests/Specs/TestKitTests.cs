using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaRaft.Core.Messages;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.TestKit;

namespace AkkaRaft.Persistence.Tests.Specs;

/// <summary>The plugins and their queries on the TestKit's cluster.</summary>
public sealed class TestKitTests() : RaftTestKit(stateMachine: RaftPersistence.CreateStateMachine, config: OfService)
{
    private const string AsDefault = "akka.persistence.journal.plugin = akka.persistence.journal.raft";

    private static readonly string OfService =
        $"""
        {AsDefault}
        {RaftPersistence.NamespaceHocon("audit")}
        akka.persistence.raft.contact-points = ["akka.tcp://production@127.0.0.1:1"]
        """;

    [Fact]
    public async Task Without_servers_no_write_is_confirmed_and_its_actor_stops_in_virtual_time()
    {
        var account = Watch(Sys.ActorOf(Props.Create(() => new Account("ann"))));
        account.Tell(new Deposit(1));
        await ExpectMsgAsync(1);
        await Task.WhenAll(Servers.Select(Crash));

        account.Tell(new Deposit(1));

        await ExpectNoMsgAsync(TimeSpan.FromSeconds(15));
        await ExpectMsgAsync<Terminated>(TimeSpan.FromSeconds(6));
    }

    [Fact]
    public async Task A_live_query_polls_in_virtual_time_and_outlasts_an_outage()
    {
        _ = Sys.Queries().PersistenceIds().RunForeach(id => TestActor.Tell(id), Sys);
        var ofAudit = Sys.ReadJournalFor<RaftReadJournal>("akka.persistence.query.journal.audit-raft");
        await AwaitLeader();
        await Task.WhenAll(Servers.Select(Crash));
        await Advance(TimeSpan.FromMinutes(1));
        await Task.WhenAll(Servers.Select(Restart));

        Sys.ActorOf(Props.Create(() => new Account("ann"))).Tell(new Deposit(1), ActorRefs.NoSender);

        await ExpectMsgAsync("ann", TimeSpan.FromSeconds(5));
        Assert.Empty(await Await(ofAudit.CurrentPersistenceIds().RunWith(Sink.Seq<string>(), Sys)));
    }

    [Fact]
    public async Task A_current_query_outlasts_its_timeout_while_others_are_answered_but_fails_in_an_outage()
    {
        _ = Sys.Queries().PersistenceIds().RunWith(Sink.Ignore<string>(), Sys);
        Network.DropRequests(when: request => request is Proto.Query { Read.HasPersistenceId: true });
        var late = Sys.Queries().CurrentEventsByPersistenceId("ann", 0, 9).RunWith(Sink.Seq<EventEnvelope>(), Sys);

        await Advance(TimeSpan.FromSeconds(25));
        Assert.False(late.IsCompleted);

        await Task.WhenAll(Servers.Select(Crash));
        await Assert.ThrowsAsync<QueryFailedException>(() => Await(late));
    }

    [Fact]
    public void A_spec_whose_cluster_is_not_the_store_refuses_the_plugin() => Assert.Contains(
        "Pass stateMachine: RaftPersistence.CreateStateMachine",
        Assert.Throws<RaftConfigurationException>(() => new LossyRun(seed: 1, stateMachine: null)).Message);

    [Fact]
    public async Task A_spec_whose_cluster_is_not_the_store_refuses_a_namespace_and_writes_once_it_is()
    {
        var refusal = Assert.Throws<RaftConfigurationException>(() => new AuditRun(stateMachine: null));

        Assert.Contains("akka.persistence.journal.audit-raft", refusal.Message);
        Assert.Contains("Pass stateMachine: RaftPersistence.CreateStateMachine", refusal.Message);
        using var advised = new AuditRun(RaftPersistence.CreateStateMachine);
        await advised.WriteAsync();
    }

    [Theory]
    [Trait("Lane", "ci")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task One_seed_gives_one_run_of_actors_snapshots_and_queries(int seed)
    {
        Assert.Equal(await RunAsync(), await RunAsync());

        async Task<List<string>> RunAsync()
        {
            using var run = new LossyRun(seed, RaftPersistence.CreateStateMachine);
            return await run.RunAsync();
        }
    }

    private sealed class AuditRun(Func<IStateMachine>? stateMachine)
        : RaftTestKit(stateMachine: stateMachine, config: RaftPersistence.NamespaceHocon("audit"))
    {
        public async Task WriteAsync()
        {
            var writer = await Await(Writer.StartAsync(Sys, "ann", "audit-raft"));
            Assert.Equal(1, await Await(writer.PersistAsync("one")));
        }
    }

    private sealed class LossyRun(int seed, Func<IStateMachine>? stateMachine)
        : RaftTestKit(stateMachine: stateMachine, config: AsDefault, seed: seed)
    {
        /// <summary>Returns each event with the times at which it was stored and read. Writes are gathered, and snapshots wait.</summary>
        public async Task<List<string>> RunAsync()
        {
            const int accounts = 20;
            const int deposits = 5;
            var leader = await AwaitLeader();
            Network.Drop<AppendEntries>(probability: 0.2);
            Network.DropReplies(probability: 0.1);
            List<string> seen = [];
            _ = Sys.Queries().AllEvents(Offset.NoOffset()).RunForeach(envelope => seen.Add($"{envelope} at {UtcNow:O}"), Sys);
            foreach (var owner in Enumerable.Range(0, accounts))
            {
                var account = Sys.ActorOf(Props.Create(() => new Account($"{owner}")));
                for (var deposit = 0; deposit < deposits; deposit++)
                {
                    account.Tell(new Deposit(1), TestActor);
                }
            }

            await Crash(leader);
            await Await(() => seen.Count == accounts * deposits, "all events");
            await Advance(TimeSpan.FromSeconds(10));
            Assert.Equal(accounts * deposits, seen.Count);
            return [.. seen, $"{Status(await AwaitLeader()).CommitIndex}"];
        }
    }
}
