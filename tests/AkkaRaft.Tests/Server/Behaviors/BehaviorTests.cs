using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Server;

namespace AkkaRaft.Tests.Server.Behaviors;

/// <summary>Each role treats a client in its own way. <see cref="OneBehaviorTests"/> shows that these specs can fail.</summary>
public sealed class BehaviorTests : BehaviorKit
{
    [Fact]
    public async Task A_follower_forwards_commands_without_validating_them()
    {
        var leader = await AwaitLeader();

        var outcomes = await OutcomesOf(Send(Servers.First(server => server != leader), Command(1), Command(Invalid)));

        Assert.Equal([new(leader), new(leader, RejectionReason.InvalidCommand)], outcomes);
    }

    [Fact]
    public async Task A_follower_leaves_it_to_the_leader_to_probe_a_new_member()
    {
        var leader = await AwaitLeader();

        var outcomes = await OutcomesOf(Send(Servers.First(server => server != leader), AddAbsentServer));

        Assert.Equal([new(leader, RejectionReason.MemberUnresponsive)], outcomes);
    }

    [Fact]
    public async Task A_follower_forwards_its_open_batch_before_it_stops()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);

        var outcomes = await OutcomesOf(SendAround(follower, [Command(1)], () => Tell(follower, new PrepareToStop()), [Command(2)]));

        Assert.Equal([new(leader), new(follower, RejectionReason.ShuttingDown)], outcomes);
        await Crash(follower);
    }

    [Theory]
    [InlineData(RaftRole.PreCandidate)]
    [InlineData(RaftRole.Candidate)]
    public async Task A_candidate_rejects_all_writes_without_looking_at_them(RaftRole role)
    {
        var candidate = Servers[0];
        Network.Drop<RaftMessage>(when: message => message is RequestVote || (message is PreVote && role == RaftRole.PreCandidate));
        await Await(() => Status(candidate).Role == role, "a campaign");

        var outcomes = await OutcomesOf(Send(candidate, Command(1), Command(Invalid), AddAbsentServer, new TransferRequest(null)));

        Assert.All(outcomes, outcome => Assert.Equal(new(candidate, RejectionReason.NoLeaderKnown), outcome));
    }

    [Fact]
    public async Task A_leader_proposes_only_the_valid_commands()
    {
        var leader = await AwaitLeader();

        var outcomes = await OutcomesOf(Send(leader, Command(1), Command(Invalid), Command(2)));

        Assert.Equal([new(leader), new(leader, RejectionReason.InvalidCommand), new(leader)], outcomes);
        Assert.Equal([1, 2], Applied(leader).Select(applied => applied.Command));
    }

    [Fact]
    public async Task A_leader_takes_no_input_of_its_protocol_from_an_ordinary_message()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();

        Tell(leader, new TransferLeadership(TimeSpan.Zero, Request: null, Target: null, Forwarded: true));
        await Advance(TimeSpan.FromSeconds(1));

        Assert.Empty(Network.Captured<TimeoutNow>());
    }

    [Fact]
    public async Task A_leader_hands_over_when_its_host_begins_to_stop()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();

        RaftOf(leader).Tell(new HostIsStopping());

        await AwaitLeader(except: leader);
        Assert.Single(Network.Captured<TimeoutNow>());
    }
}
