using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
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

    [Fact]
    public async Task The_uncommitted_entry_of_a_cut_off_leader_is_overwritten()
    {
        var oldLeader = await AwaitLeader();
        await AwaitConvergence();

        // The leader writes the command to its own log, but cannot reach a majority.
        Network.Isolate(oldLeader);
        var lost = Propose(oldLeader, new Add(100));
        await Await(() => Journal(oldLeader).Entries[^1].Payload is Command, "the command to reach the leader's disk");
        var uncommitted = Journal(oldLeader).Entries[^1];

        // The other two servers go on without it.
        var newLeader = await AwaitLeader(except: oldLeader);
        await AwaitAnswer(Propose(newLeader, new Add(1)));
        Assert.Contains(uncommitted, Journal(oldLeader).Entries);

        Network.Heal();
        await AwaitConvergence();

        var replacement = Journal(oldLeader).Entries.Single(entry => entry.Index == uncommitted.Index);
        Assert.True(replacement.Term > uncommitted.Term);
        Assert.NotNull(lost.Failure);
        Assert.Equal(new Add(1), Assert.Single(Applied(oldLeader)).Command);
        Assert.Equal(1, await Await(CreateClient().QueryAsync(new Total())));
    }
}
