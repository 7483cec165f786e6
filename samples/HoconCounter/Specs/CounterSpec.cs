using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using Xunit;

namespace HoconCounter.Specs;

/// <summary>Three servers with the counter, in one process and in virtual time.</summary>
public sealed class CounterSpec() : RaftTestKit(servers: 3, stateMachine: () => new Counter())
{
    [Fact]
    public async Task The_counter_survives_a_leader_whose_messages_are_dropped()
    {
        var oldLeader = await AwaitLeader();
        var client = CreateClient();
        await Await(client.ProposeAsync(new Add(5)));

        Network.Drop<AppendEntries>(from: oldLeader);
        await Await(client.ProposeAsync(new Add(2)));

        Assert.NotEqual(oldLeader, await AwaitLeader());
        Assert.Equal(7, await Await(client.QueryAsync(new Read())));
    }
}
