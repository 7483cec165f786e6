using AkkaRaft.TestKit;

namespace AkkaRaft.Sharding.Tests;

/// <summary>In the TestKit, an entity has its id and is deleted as in a region.</summary>
public sealed class EntityDeletionSpec() : RaftTestKit(stateMachine: () => RaftEntity.ForSpec("ann", new Order()))
{
    [Fact]
    public async Task A_deletion_drops_the_state_and_all_timers_and_keeps_its_result_and_its_events()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync(new Place("tea")));

        Assert.Equal("ann", await Await(client.ProposeAsync(new Close())));

        await FastForward(2 * Order.Day);
        Assert.Equal("ann: ", await Await(client.QueryAsync(new Describe())));
        var events = await Await(client.SubscribeAsync<OrderEvent>(after: 0).Take(2).ToListAsync().AsTask());
        Assert.Equal(["placed", "closed"], events.Select(published => published.Event.What));
    }

    [Fact]
    public async Task A_command_that_throws_deletes_nothing()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync(new Place("tea")));

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(client.ProposeAsync(new Close(Throws: true))));

        await Await(client.ProposeAsync(new Look()));
        await FastForward(1.5 * Order.Day);
        Assert.StartsWith("ann: tea, late", await Await(client.QueryAsync(new Describe())));
    }

    [Fact]
    public async Task A_timer_can_delete_its_entity_and_a_later_command_begins_again()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync(new Place("tea")));
        await Await(client.ProposeAsync(new Remind(new Close(), TimeSpan.FromHours(1))));

        await FastForward(2 * Order.Day);

        await Await(client.ProposeAsync(new Place("milk")));
        Assert.Equal("ann: milk", await Await(client.QueryAsync(new Describe())));
    }

    [Fact]
    public async Task A_query_cannot_delete()
    {
        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(CreateClient().QueryAsync(new Describe(Deletes: true))));

        Assert.Contains("Call DeleteEntity in Apply", failure.Message);
    }
}
