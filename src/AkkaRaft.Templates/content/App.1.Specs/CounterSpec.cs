using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using Xunit;

/// <summary>Three real servers on a network that drops messages. Time advances only while a spec waits, as in <c>Await</c>.</summary>
public sealed class CounterSpec() : RaftTestKit(servers: 3, stateMachine: () => new Counter())
{
    [Fact]
    public async Task The_counter_survives_a_leader_whose_messages_are_dropped()
    {
        var client = CreateClient();
        await Await(client.ProposeAsync(new Add(5)));
        var oldLeader = await AwaitLeader();

        Network.Drop<AppendEntries>(from: oldLeader);
        await AwaitLeader(except: oldLeader);

        Assert.Equal(5, await Await(client.QueryAsync(new Read())));
    }

    /// <summary>Each seed drops other messages.</summary>
    [Seeds(20)]
    public async Task Each_addition_counts_once_on_a_bad_network()
    {
        Network.Drop<AppendEntries>(probability: 0.3);
        Network.DropReplies(when: request => request is Add, first: 2);
        var client = CreateClient();

        await Await(Task.WhenAll(Enumerable.Range(0, 10).Select(_ => client.ProposeAsync(new Add(1)))));

        Assert.Equal(10, await Await(client.QueryAsync(new Read())));
    }
}
