using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>Commands that the state machine cannot apply.</summary>
public sealed class InvalidCommandTests() : RaftTestKit(stateMachine: () => new Counter())
{
    [Fact]
    public async Task A_command_of_a_wrong_type_is_rejected_before_the_log_and_stops_no_server()
    {
        using var client = CreateClient();
        Assert.Equal(5, (await Await(client.ProposeAsync<long>(5L))).Result);

        var failure = await Assert.ThrowsAsync<ProposalRejectedException>(() => Await(client.ProposeAsync<long>(5)));

        Assert.Equal(RejectionReason.InvalidCommand, failure.Reason);
        Assert.Contains("a long is expected, not System.Int32", failure.Message);
        Assert.Equal(6, (await Await(client.ProposeAsync<long>(1L))).Result);
        await AwaitConvergence();
    }

    [Fact]
    public async Task An_exception_from_Accepts_rejects_the_command_and_stops_no_server()
    {
        using var client = CreateClient();

        var failure = await Assert.ThrowsAsync<ProposalRejectedException>(() => Await(client.ProposeAsync<long>("text")));

        Assert.Equal(RejectionReason.InvalidCommand, failure.Reason);
        Assert.Contains("NotSupportedException: no text, please", failure.Message);
        Assert.Equal(1, (await Await(client.ProposeAsync<long>(1L))).Result);
    }

    [Fact]
    public async Task A_retry_that_the_next_leader_rejects_is_indeterminate_because_the_first_attempt_may_apply()
    {
        var leader = await AwaitLeader();
        foreach (var follower in Servers.Where(server => server != leader))
        {
            await Upgrade(follower, () => new Counter(limit: 10));
        }

        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        HoldStateMachine(leader);
        var proposal = client.ProposeAsync<long>(100L);
        await Await(() => Status(leader).CommitIndex > Status(leader).LastApplied, "the command to be committed and held");

        await Crash(leader);

        var failure = await Assert.ThrowsAsync<ProposalIndeterminateException>(() => Await(proposal));
        Assert.Matches("earlier attempt may have been applied.*above the limit", failure.Message);
        Assert.Equal(101, await Await(client.QueryAsync<long>("value")));
    }

    private sealed class Counter(long limit = long.MaxValue) : IStateMachine
    {
        private long _value;

        public object? Apply(LogIndex index, object command) => _value += (long)command;

        public Acceptance Accepts(object command) => command switch
        {
            long number when number > limit => Acceptance.No("it is above the limit"),
            long => Acceptance.Yes,
            string => throw new NotSupportedException("no text, please"),
            _ => Acceptance.No($"a long is expected, not {command.GetType()}"),
        };

        public object? Query(object query) => _value;
    }
}
