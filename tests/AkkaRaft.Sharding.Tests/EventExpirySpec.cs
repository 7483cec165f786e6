using AkkaRaft.TestKit;

namespace AkkaRaft.Sharding.Tests;

public sealed class EventExpirySpec() : RaftTestKit(servers: 1, stateMachine: () => RaftEntity.ForSpec(new Wallet()))
{
    private RaftRegion Wallets => field ??= RaftRegion.ForSpec<Wallet>(CreateClient(), "wallets");

    [Fact]
    public async Task The_subscriber_of_a_quiet_entity_outlasts_the_expiry_of_the_events_of_others()
    {
        var ofBob = Wallets.SubscribeAsync<Deposited>("bob", after: 0).FirstAsync().AsTask();
        await Advance(TimeSpan.FromSeconds(2));
        await Await(Wallets.ProposeAsync("ann", new Deposit(5m)));

        await FastForward(TimeSpan.FromDays(8));
        await Advance(TimeSpan.FromMinutes(1));
        await Await(Wallets.ProposeAsync("bob", new Deposit(7m)));

        Assert.Equal(new Deposited(7m), (await Await(ofBob)).Event);
        var ofAnn = Wallets.SubscribeAsync<Deposited>("ann", after: 0).FirstAsync().AsTask();
        await Assert.ThrowsAsync<EventsCompactedException>(() => Await(ofAnn));
    }
}
