using AkkaRaft.Core;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.StateMachine;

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

    private sealed class Counter : IStateMachine
    {
        private long _value;

        public object? Apply(LogIndex index, object command) => _value += (long)command;

        public Acceptance Accepts(object command) => command switch
        {
            long => Acceptance.Yes,
            string => throw new NotSupportedException("no text, please"),
            _ => Acceptance.No($"a long is expected, not {command.GetType()}"),
        };

        public object? Query(object query) => _value;
    }
}
