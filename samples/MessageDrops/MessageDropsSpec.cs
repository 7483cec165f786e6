using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using Xunit;

namespace MessageDrops;

/// <summary>Three real servers on a network that drops messages. Time is virtual, and advances only while a spec waits.</summary>
public sealed class MessageDropsSpec() : RaftTestKit(servers: 3, stateMachine: () => new Counter())
{
    [Fact]
    public async Task No_leader_is_elected_while_votes_are_dropped()
    {
        var votes = Network.Drop<RequestVoteReply>();
        await Advance(TimeSpan.FromSeconds(5));

        Assert.True(votes.Hits > 0);
        Assert.All(Servers, server => Assert.NotEqual(RaftRole.Leader, Status(server).Role));
        Assert.Empty(Network.Captured<AppendEntries>()); // Even a short-lived leader would have sent one.

        Network.Heal(votes);
        var leader = await AwaitLeader();
        Assert.Equal(RaftRole.Leader, Status(leader).Role);
    }

    [Fact]
    public async Task Dropped_heartbeats_elect_a_new_leader()
    {
        var oldLeader = await AwaitLeader();
        var oldTerm = Status(oldLeader).Term;
        Network.Drop<AppendEntries>(from: oldLeader); // A heartbeat is an empty AppendEntries.
        var newLeader = await AwaitLeader(except: oldLeader);
        Assert.True(Status(newLeader).Term > oldTerm);
    }
}
