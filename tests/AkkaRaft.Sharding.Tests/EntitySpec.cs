using AkkaRaft.TestKit;

namespace AkkaRaft.Sharding.Tests;

/// <summary>The class of an entity runs in the TestKit as it is.</summary>
public sealed class EntitySpec() : RaftTestKit(stateMachine: () => new Wallet())
{
    [Fact]
    public async Task A_timer_of_the_entitys_class_fires_in_virtual_time()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync(new DepositLater(5m, TimeSpan.FromHours(1))));

        await FastForward(TimeSpan.FromHours(2));

        Assert.Equal(5m, await Await(client.QueryAsync(new Balance())));
    }
}
