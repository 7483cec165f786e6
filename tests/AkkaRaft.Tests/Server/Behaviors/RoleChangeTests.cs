using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;

namespace AkkaRaft.Tests.Server.Behaviors;

/// <summary>Requests that a server has received in one role, and has not passed to its protocol when that role ends.</summary>
public sealed class RoleChangeTests : BehaviorKit
{
    /// <summary>More than the admission lets into the log while the state machine applies nothing.</summary>
    private const int ManyCommands = 2000;

    [Fact]
    public async Task A_leader_that_steps_down_forwards_its_queued_commands_in_order()
    {
        var leader = await AwaitLeader();
        var successor = Servers.First(server => server != leader);
        var (commands, inLog) = await QueueCommands(leader);

        Send(leader, new TransferRequest(successor));
        await AwaitLeader(except: leader);
        ReleaseStateMachine(leader);

        var outcomes = await OutcomesOf(commands);

        // The leader admits a few more while it waits for its digest.
        var admitted = outcomes.TakeWhile(outcome => outcome == new Outcome(leader)).Count();
        Assert.InRange(admitted, inLog, ManyCommands / 2);
        Assert.All(outcomes[admitted..], outcome => Assert.Equal(new(successor), outcome));
        Assert.Equal(Enumerable.Range(0, ManyCommands).Cast<object>(), Applied(successor).Select(applied => applied.Command));
    }

    [Fact]
    public async Task A_leader_that_loses_its_quorum_rejects_its_queued_commands_and_none_of_them_applies()
    {
        var leader = await AwaitLeader();
        var (commands, _) = await QueueCommands(leader);

        Network.Isolate(leader);

        // The leader admits a few more before it gives up. Their outcome is unknown.
        var queued = await OutcomesOf(commands[(ManyCommands / 2)..]);
        Assert.All(queued, outcome => Assert.Equal(new(leader, RejectionReason.NoLeaderKnown), outcome));
        ReleaseStateMachine(leader);
        Network.Heal();
        await AwaitLeader();
        await AwaitConvergence();
        Assert.All(Applied(leader), applied => Assert.InRange((int)applied.Command, 0, (ManyCommands / 2) - 1));
    }

    [Fact]
    public async Task A_leader_that_steps_down_forwards_the_change_whose_new_member_it_is_probing()
    {
        var leader = await AwaitLeader();
        var successor = Servers.First(server => server != leader);
        var change = Send(leader, AddAbsentServer);

        Send(leader, new TransferRequest(successor));

        Assert.Equal([new(successor, RejectionReason.MemberUnresponsive)], await OutcomesOf(change));
    }

    [Fact]
    public async Task A_batch_that_a_candidate_begins_is_validated_and_proposed_once_it_has_won()
    {
        var candidate = Servers[0];
        var deliverVote = await CatchDecidingVote(candidate);

        var outcomes = await OutcomesOf(SendAround(candidate, [Command(1), Command(Invalid)], deliverVote, [Command(2)]));

        Assert.Equal([new(candidate), new(candidate, RejectionReason.InvalidCommand), new(candidate)], outcomes);
        Assert.Equal([1, 2], Applied(candidate).Select(applied => applied.Command));
    }

    /// <summary>Only a leader checks an operator's permission, and it records each request that passes.</summary>
    [Fact]
    public async Task An_operators_request_in_a_candidates_batch_does_not_escape_the_leaders_check()
    {
        var candidate = Servers[0];
        var deliverVote = await CatchDecidingVote(candidate);
        var remove = new ProposeRequest(new HandlerChange("mail", HandlerAction.Remove));

        await EventFilter.Info(contains: "admitted a change of an event handler")
            .ExpectOneAsync(() => OutcomesOf(SendAround(candidate, [remove], deliverVote, [Command(1)])));
    }

    [Fact]
    public async Task A_batch_that_a_leader_begins_is_forwarded_once_it_has_been_deposed()
    {
        var leader = await AwaitLeader();
        var successor = Servers.First(server => server != leader);
        await AwaitConvergence();

        // The leader must not learn of the new term before the successor's first heartbeat.
        var term = Status(leader).Term;
        Network.Drop<RaftMessage>(to: leader, when: message => message.Term > term && message is not AppendEntries);
        var deliverHeartbeat = await Catch(
            message => message is AppendEntries && message.To == leader, trigger: () => Send(leader, new TransferRequest(successor)));
        Assert.Equal(RaftRole.Leader, Status(leader).Role);

        var outcomes = await OutcomesOf(SendAround(leader, [Command(1), Command(Invalid)], deliverHeartbeat, [Command(2)]));

        Assert.Equal([new(successor), new(successor, RejectionReason.InvalidCommand), new(successor)], outcomes);
        Assert.Equal([1, 2], Applied(successor).Select(applied => applied.Command));
    }

    /// <summary>Sends more commands than the leader admits. Returns their ids, and how many of them are committed.</summary>
    private async Task<(List<long> Commands, int InLog)> QueueCommands(ServerId leader)
    {
        await AwaitConvergence();
        var before = Status(leader).LastLogIndex;
        HoldStateMachine(leader);
        var commands = Send(leader, Enumerable.Range(0, ManyCommands).Select(number => Command(number)));
        await Await(() => Status(leader).CommitIndex > before && Status(leader).CommitIndex == Status(leader).LastLogIndex, "a commit");
        var inLog = (int)(Status(leader).LastLogIndex - before);
        Assert.InRange(inLog, 1, ManyCommands - 1);
        return (commands, inLog);
    }
}
