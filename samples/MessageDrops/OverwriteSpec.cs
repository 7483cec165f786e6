using AkkaRaft.Core.Log;
using AkkaRaft.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace MessageDrops;

/// <summary>A new leader replaces the entries that an isolated one could not commit. The README shows this spec's trace.</summary>
public sealed class OverwriteSpec(ITestOutputHelper output) : RaftTestKit(stateMachine: () => new Counter())
{
    [Fact]
    public async Task The_entries_of_an_isolated_leader_are_replaced()
    {
        var oldLeader = await AwaitLeader();
        await AwaitConvergence();
        var setupLines = Trace().Length;

        // The leader appends two commands to its own log, but cannot reach a majority.
        Network.Isolate(oldLeader);
        TestRequest[] lost = [Propose(oldLeader, new Add(100)), Propose(oldLeader, new Add(200))];
        await Await(() => Journal(oldLeader).Entries.Count(entry => entry.Payload is Command) == 2, "both commands to reach its disk");

        // The other two elect a leader, and commit other entries at the same indexes.
        var newLeader = await AwaitLeader(except: oldLeader);
        await AwaitAnswer(Propose(newLeader, new Add(1)));

        Network.Heal();
        await AwaitConvergence();
        output.WriteLine(string.Join(Environment.NewLine, Trace()[setupLines..]));

        Assert.All(lost, request => Assert.NotNull(request.Failure));
        Assert.Equal(Journal(newLeader).Entries, Journal(oldLeader).Entries);
        Assert.Equal(new Add(1), Assert.Single(Applied(oldLeader)).Command);
        Assert.Equal(1, await Await(CreateClient().QueryAsync(new Total())));
    }

    private string[] Trace() => Network.Trace.ToText(last: int.MaxValue).Split(Environment.NewLine);
}
