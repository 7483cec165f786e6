using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>Liveness fails only when a restart would help.</summary>
public sealed class LivenessTests() : RaftTestKit(servers: 1)
{
    [Fact]
    public async Task A_server_whose_journal_keeps_failing_is_live_but_not_ready()
    {
        var server = await AwaitLeader();
        var health = new ServerHealth();
        health.Watch(RaftOf(server));

        Journal(server).FailNext(writes: 100);
        Propose(server, "lost");
        await Await(() => Status(server).DownReason is not null, "the server to stop");

        Assert.Null(Assert.Single(await health.LiveAsync()).Failure);
        Assert.Contains("node1 is down", (await health.ReadyAsync())[0].Failure);
    }

    [Fact]
    public Task A_server_whose_replay_waits_for_the_disk_after_a_failed_write_is_live_and_says_why() =>
        AssertLiveWhileItWaitsFor<ReplayMessages>();

    /// <summary>A server ends only after its state machine, which may be writing its mark to the same disk.</summary>
    [Fact]
    public Task A_server_that_cannot_end_after_a_failed_write_is_live_and_says_why() => AssertLiveWhileItWaitsFor<Terminated>();

    [Fact]
    public async Task A_server_that_never_ends_after_a_failed_write_calls_for_a_restart()
    {
        await AssertLiveWhileItWaitsFor<Terminated>();
        var health = new ServerHealth();
        health.Watch(RaftOf(Servers[0]));

        await Advance(TimeSpan.FromSeconds(30));

        Assert.Contains("it has failed and does not stop", Assert.Single(await health.LiveAsync()).Failure);
    }

    [Fact]
    public async Task A_server_that_takes_long_to_start_is_live_but_not_ready()
    {
        // The start is not complete until the first record is durable. That stands in for a long replay.
        var journal = Journal(Servers[0]);
        journal.Stall();
        var settings = SpecConfiguration.SettingsOf(Sys.Settings.Config, Servers[0], joins: false);
        var health = new ServerHealth();
        health.Watch(Raft.Start(Sys, () => new EchoStateMachine(), settings, "slow"));

        Assert.Null(Assert.Single(await health.LiveAsync()).Failure);
        Assert.Equal(ServerHealth.Starting, (await health.ReadyAsync())[0].Failure);
    }

    private async Task AssertLiveWhileItWaitsFor<TMessage>()
    {
        var server = await AwaitLeader();
        var health = new ServerHealth();
        health.Watch(RaftOf(server));
        var network = Scheduler.HoldsBack!;
        Scheduler.HoldsBack = delivery => delivery.Message is TMessage || network(delivery);

        Journal(server).FailNext();
        Propose(server, "lost");
        await Advance(TimeSpan.FromSeconds(5));

        RaftOf(server).Tell(new GetStatus(), TestActor);
        Assert.Matches("a write to the journal failed: .* Check its disk", ExpectMsg<StatusAnswer>().Status.DownReason);
        Assert.Null(Assert.Single(await health.LiveAsync()).Failure);
    }
}
