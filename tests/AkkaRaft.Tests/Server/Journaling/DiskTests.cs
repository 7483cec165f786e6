using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Journaling;

/// <summary>Real servers on disks that are slow, stuck or broken.</summary>
public sealed class DiskTests : RaftTestKit
{
    [Fact]
    public async Task A_failed_write_answers_nothing_and_the_server_starts_again_from_its_journal() =>
        await AWriteThatGoesWrong(journal => journal.FailNext());

    [Fact]
    public async Task A_rejected_write_answers_nothing_and_the_server_starts_again_from_its_journal() =>
        await AWriteThatGoesWrong(journal => journal.RejectNext());

    [Fact]
    public async Task A_slow_disk_causes_no_election_and_a_stuck_one_ends_leadership()
    {
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        foreach (var server in Servers)
        {
            Journal(server).Delay(TimeSpan.FromMilliseconds(100));
        }

        await AwaitAnswer(Propose(leader, "slow"));
        Assert.Equal((leader, term), (await AwaitLeader(), Status(leader).Term));

        foreach (var server in Servers)
        {
            Journal(server).Delay(TimeSpan.Zero);
        }

        Journal(leader).Stall();
        var stuck = Propose(leader, "stuck");
        await Advance(TimeSpan.FromSeconds(2));
        Assert.True(stuck.Succeeded, "The majority's disks suffice to commit.");
        await AwaitLeader(except: leader);

        Journal(leader).Resume();
        await AwaitConvergence();
    }

    [Fact]
    public async Task A_vote_is_answered_only_when_it_is_on_disk()
    {
        var former = await AwaitLeader();
        await AwaitConvergence();
        var term = Status(former).Term;
        var voter = Servers.First(server => server != former);
        Network.Drop<PreVote>(from: voter);
        Journal(voter).Stall();
        await Crash(former);

        await Await(() => Status(voter).Term > term, "the voter to be asked for its vote");
        await Advance(TimeSpan.FromMilliseconds(100));
        Assert.False(HasVoted());

        Journal(voter).Resume();
        await Await(HasVoted, "the vote");

        bool HasVoted() => Network.Captured<RequestVoteReply>().Any(reply => reply.From == voter && reply.Term > term && reply.Granted);
    }

    [Fact]
    public async Task A_candidate_asks_for_votes_only_when_its_own_is_on_disk()
    {
        var former = await AwaitLeader();
        var followers = Servers.Where(server => server != former).ToList();
        var votes = Network.Captured<RequestVoteReply>().Count;
        var requests = Network.Captured<RequestVote>().Count;
        var term = Status(former).Term;
        followers.ForEach(server => Journal(server).Stall());
        await Crash(former);

        await Advance(TimeSpan.FromSeconds(3));
        Assert.Contains(followers, server => Status(server).Term > term);
        Assert.Equal(requests, Network.Captured<RequestVote>().Count);
        Assert.Equal(votes, Network.Captured<RequestVoteReply>().Count);
        Assert.DoesNotContain(followers, server => Status(server).Role == RaftRole.Leader);

        followers.ForEach(server => Journal(server).Resume());
        await AwaitLeader();
    }

    [Fact]
    public async Task A_state_machine_that_hangs_for_a_moment_does_not_hold_up_heartbeats_or_commits()
    {
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        HoldStateMachine(leader);
        var held = Propose(leader, "held");
        var behind = Propose(leader, "behind");
        await Await(() => Status(leader).CommitIndex.Value >= 3, "both commands to be committed");
        await Advance(TimeSpan.FromSeconds(2));
        Assert.Equal((RaftRole.Leader, term), (Status(leader).Role, Status(leader).Term));
        Assert.False(held.IsAnswered);

        ReleaseStateMachine(leader);
        await AwaitAnswer(behind);
        Assert.True(held.Succeeded);
    }

    private async Task AWriteThatGoesWrong(Action<JournalStore> spoil)
    {
        var leader = await AwaitLeader();
        await AwaitAnswer(Propose(leader, "kept"));
        var others = Servers.Where(server => server != leader).ToArray();
        Network.Isolate(leader);
        spoil(Journal(leader));

        var doubtful = Propose(leader, "doubtful");
        await Await(() => Status(leader).DownReason is not null, "the server to stop");
        Assert.False(doubtful.IsAnswered);

        Network.Heal();
        await Await(() => Status(leader).DownReason is null, "the server to start again");
        await AwaitConvergence();
        Assert.False(doubtful.IsAnswered);
        Assert.Equal(["kept"], Applied(leader).Select(applied => applied.Command));
        Assert.All(others, other => Assert.Equal(Applied(leader), Applied(other)));
    }
}
