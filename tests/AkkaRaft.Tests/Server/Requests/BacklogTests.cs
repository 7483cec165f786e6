using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Requests;

/// <summary>A leader whose state machine blocks: its backlog is bounded, and everything else keeps working.</summary>
public sealed class BacklogTests : RaftTestKit
{
    [Fact]
    public async Task Proposals_are_refused_while_the_state_machine_lags_and_accepted_when_it_resumes()
    {
        var leader = await AwaitLeader();
        await AwaitAnswer(Propose(leader, "first"));
        await AwaitConvergence();
        var term = Status(leader).Term;
        HoldStateMachine(leader);

        List<TestRequest> all = [];
        for (var round = 0; round < 2; round++)
        {
            all.AddRange(Enumerable.Range(0, 50).Select(i => Propose(leader, $"{round}.{i}")));
            await Advance(TimeSpan.FromMilliseconds(125));
        }

        var refused = all.Where(proposal => proposal.IsAnswered).ToList();
        Assert.Equal(90, refused.Count);
        Assert.All(refused, proposal => Assert.Equal(RejectionReason.Overloaded, Assert.IsType<Rejection>(proposal.Failure).Reason));
        Assert.Equal((10, term, RaftRole.Leader), (Status(leader).UnappliedEntries, Status(leader).Term, Status(leader).Role));
        Assert.InRange(Status(leader).UnappliedBytes, 10 * 24, 10 * 128);

        var query = Query(leader, "all of it");
        await Advance(TimeSpan.FromSeconds(1));
        Assert.False(query.IsAnswered);
        ReleaseStateMachine(leader);
        await AwaitConvergence();

        Assert.All(all.Except(refused), proposal => Assert.NotNull(proposal.Result));
        await AwaitAnswer(query);
        Assert.True(query.Succeeded);
        Assert.Equal((0, 0), (Status(leader).UnappliedEntries, Status(leader).UnappliedBytes));
        await AwaitAnswer(Propose(leader, "last"));
        Assert.Equal(12, Applied(leader).Count);
    }

    [Fact]
    public async Task A_follower_whose_state_machine_blocks_holds_nobody_up_and_catches_up_later()
    {
        var leader = await AwaitLeader();
        var slow = Servers.First(server => server != leader);
        await AwaitAnswer(Propose(leader, "first"));
        HoldStateMachine(slow);

        for (var i = 0; i < 20; i++)
        {
            await AwaitAnswer(Propose(leader, $"{i}"));
        }

        await Await(() => Status(slow).UnappliedEntries >= 20, "the follower to be behind");
        ReleaseStateMachine(slow);
        await AwaitConvergence();
        Assert.Equal(Applied(leader), Applied(slow));
    }

    private protected override RaftSettings Adjust(RaftSettings settings) =>
        settings with { Protocol = settings.Protocol with { MaxUnappliedEntries = 10, MaxBatchEntries = 4 } };
}
