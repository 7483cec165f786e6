using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>What a server remembers of its timers for <c>akkaraft log</c>.</summary>
public sealed class FiredTimersTests
{
    [Fact]
    public void The_oldest_timers_are_forgotten_at_the_limit_and_a_replay_takes_no_room()
    {
        var timers = new FiredTimers();
        var command = new Command(1, "remind", new byte[1000]);

        foreach (var index in new[] { 1, 2, 3, 2, 3, 4 })
        {
            timers.Add(new LogIndex(index), command, limitBytes: 3500);
        }

        Assert.Equal([2, 3, 4], Enumerable.Range(1, 5).Where(index => timers.TryFind(new LogIndex(index), out _)));
    }
}
