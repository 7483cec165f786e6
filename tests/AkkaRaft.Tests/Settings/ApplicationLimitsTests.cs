using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using AkkaRaft.Dispatch;
using AkkaRaft.Server;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Settings;

/// <summary>Limits that an application sets for its own actors do not apply to a server.</summary>
public sealed class ApplicationLimitsTests() : Akka.TestKit.Xunit2.TestKit(ConfigurationFactory
    .ParseString("""
        akka.actor { ask-timeout = 1ms, default-mailbox.stash-capacity = 1 }
        akka.persistence.snapshot-store.plugin = akka.persistence.no-snapshot-store
        """)
    .WithFallback(Raft.DefaultConfig))
{
    [Fact]
    public async Task The_wait_for_a_replay_outlasts_the_ask_timeout()
    {
        var raft = CreateTestProbe();
        var started = Raft.WhenStarted(raft);
        await raft.ExpectMsgAsync<AwaitStarted>(Eventually.Timeout);

        // This later Ask shows that the timeout has passed.
        await Assert.ThrowsAsync<AskTimeoutException>(() => CreateTestProbe().Ask("anybody?", TimeSpan.FromMilliseconds(50)));
        raft.Reply(new ServerStarted());

        await started;
    }

    [Fact]
    public async Task An_actor_of_the_server_stashes_more_than_the_default_mailbox_allows()
    {
        var actor = Sys.ActorOf(Props.Create(() => new Stasher()).WithMailbox(GuardedMailbox.Id));

        actor.Tell(1);
        actor.Tell(2);
        actor.Tell("how many?");

        Assert.Equal(2, await ExpectMsgAsync<int>(Eventually.Timeout));
    }

    [Fact]
    public async Task A_client_runs_in_a_system_that_serializes_its_messages()
    {
        var config = ConfigurationFactory.ParseString("akka.actor.serialize-messages = on").WithFallback(Raft.DefaultConfig);
        using var system = ActorSystem.Create("client", config);
        var settings = RaftClientSettings.From(system.Settings.Config) with { Timeout = TimeSpan.FromMilliseconds(100) };
        using var client = RaftClient.Create(system, settings, ["akka://client/user/nobody"]);

        await Assert.ThrowsAsync<ProposalRejectedException>(() => client.ProposeAsync("command").WaitAsync(Eventually.Timeout));
    }

    /// <summary>The server is a persistent actor too.</summary>
    private sealed class Stasher : ReceivePersistentActor
    {
        public Stasher()
        {
            Command<int>(_ => Stash.Stash());
            Command<string>(_ => Sender.Tell(Stash.Count));
        }

        public override string PersistenceId => "stasher";

        public override Recovery Recovery => Recovery.None;
    }
}
