using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>A state machine that implements the interfaces itself has timers and events too, and can let its commands fail.</summary>
public sealed class CountdownTests() : RaftTestKit(stateMachine: () => new Countdown())
{
    [Fact]
    public async Task Each_timer_starts_the_next()
    {
        SubscribeToEvents<string>();
        var client = CreateClient();

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(client.ProposeAsync(-1)));
        await Await(client.ProposeAsync(2));

        await ExpectMsgAsync("2");
        await ExpectMsgAsync("1");
        await ExpectMsgAsync("0");
    }

    private sealed class Countdown : IWithContext
    {
        public IStateMachineContext Context { get; set; } = null!;

        public bool ApplyIsAtomic => true;

        public object? Apply(LogIndex index, object command)
        {
            var left = (int)command;
            ArgumentOutOfRangeException.ThrowIfNegative(left);
            Context.Publish($"{left}");
            if (left > 0)
            {
                Context.Timers.StartSingleTimer("next", left - 1, TimeSpan.FromSeconds(1));
            }

            return null;
        }

        public object? Query(object query) => null;
    }
}
