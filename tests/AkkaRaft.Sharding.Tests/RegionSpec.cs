using Akka.Cluster.Sharding;
using Akka.Hosting;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A region runs in the TestKit, and the code that uses it runs unchanged.</summary>
public sealed class RegionSpec() : RaftTestKit(stateMachine: () => RaftEntity.ForSpec(new Wallet()))
{
    private RaftRegion Wallets => field ??= RaftRegion.ForSpec<Wallet>(CreateClient(), "wallets");

    [Fact]
    public async Task Entities_have_their_own_states_timers_and_events()
    {
        await Await(Wallets.WhenReadyAsync());
        var ofBob = Wallets.SubscribeAsync<Deposited>("bob", after: 0).FirstAsync().AsTask();
        await Await(Wallets.ProposeAsync("ann", new DepositLater(5m, TimeSpan.FromHours(1))));
        await Await(Wallets.ProposeAsync("bob", new DepositLater(7m, TimeSpan.FromHours(3))));

        await FastForward(TimeSpan.FromHours(2));
        Assert.Equal(5m, await Await(Wallets.QueryAsync("ann", new Balance())));
        Assert.Equal(0m, await Await(Wallets.QueryAsync("bob", new Balance())));

        await FastForward(TimeSpan.FromHours(2));
        Assert.Equal(new Deposited(7m), (await Await(ofBob)).Event);
        Assert.Equal(["ann", "bob"], (await Await(Wallets.ListAsync())).Ids);
        Assert.Equal(2, await Await(RaftRegion.Get(Sys, "wallets").CountAsync()));
        var last = Applied(await AwaitLeader())[^1];
        Assert.Equal(("bob", new Deposit(7m)), (last.Entity, last.Command));
    }

    [Fact]
    public void The_regions_actor_takes_envelopes()
    {
        Wallets.Actor.Tell(new ShardingEnvelope("ann", new Deposit(5m)), TestActor);
        ActorRegistry.For(Sys).Get<Wallet>().Tell(new ShardingEnvelope("ann", new Balance()), TestActor);

        Assert.Equal(5m, ExpectMsg<Raft.Committed>(TimeSpan.FromSeconds(10)).Result);
        Assert.Equal(5m, ExpectMsg<Raft.Answered>().Result);
    }

    [Seeds(5)]
    public async Task A_handler_links_two_entities_despite_a_crash_and_lost_messages()
    {
        AddEventHandler("mirror", new Mirror(Wallets));
        Network.Drop<RaftMessage>(probability: 0.05);
        await Await(Wallets.ProposeAsync("ann", new Deposit(1m)));

        await Crash(await AwaitLeader());
        await Await(Wallets.ProposeAsync("ann", new Deposit(2m)));

        var mirrored = Wallets.SubscribeAsync<Deposited>("mirror", after: 0).FirstAsync(each => each.Event.Amount == 2m).AsTask();
        await Await(mirrored);
        Assert.Equal(3m, await Await(Wallets.QueryAsync("ann", new Balance())));
    }

    [Fact]
    public async Task A_rule_of_the_network_sees_the_entitys_own_command()
    {
        Network.DropReplies(when: request => request is Deposit, first: 1);

        Assert.Equal(1m, await Await(Wallets.ProposeAsync("ann", new Deposit(1m))));

        Assert.Contains(", dropped", Network.Trace.ToText(view: TraceView.Application));
        Assert.Contains("Deposit { Amount = 1 } of 'ann', returns 1", Network.Trace.ToText(view: TraceView.Application));
    }

    [Fact]
    public async Task A_command_that_throws_fails_only_itself()
    {
        await Await(Wallets.ProposeAsync("ann", new Deposit(1m)));

        await Await(Assert.ThrowsAsync<CommandFailedException>(() => Wallets.ProposeAsync("ann", new Explode())));

        Assert.Equal(2m, await Await(Wallets.ProposeAsync("ann", new Deposit(1m))));
    }

    [Fact]
    public async Task What_needs_a_placement_is_refused()
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Wallets.StatusAsync());

        Assert.Contains("A spec's region has no nodes and no placement", refusal.Message);
        Assert.Throws<InvalidOperationException>(() => RaftRegion.ForSpec<Wallet>(CreateClient(), "second"));
    }

    private sealed class Mirror(RaftRegion wallets) : IRaftEventHandler<Deposited>
    {
        public Task HandleAsync(Published<Deposited> published, CancellationToken cancellationToken) => published.Entity == "ann"
            ? wallets.ProposeAsync("mirror", new Deposit(published.Event.Amount), cancellationToken)
            : Task.CompletedTask;
    }
}
