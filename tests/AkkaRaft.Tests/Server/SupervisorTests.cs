using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server;

/// <summary>The supervisor keeps a server running, waits longer after each failure, and answers while there is none.</summary>
public sealed class SupervisorTests() : RaftTestKit(servers: 1)
{
    private ServerId Only => Servers[0];

    [Fact]
    public async Task A_single_server_cluster_elects_itself_and_commits()
    {
        await AwaitLeader();
        var proposal = Propose(Only, "command");
        await AwaitAnswer(proposal);

        Assert.Equal("command", proposal.Result);
    }

    [Fact]
    public async Task The_backoff_doubles_up_to_the_maximum_and_resets_after_a_good_run()
    {
        await AwaitLeader();

        foreach (var seconds in new[] { 1.0, 2.0, 4.0, 4.0 })
        {
            Assert.Equal(seconds, await SecondsDown());
        }

        await AwaitLeader();
        await Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(1.0, await SecondsDown());
    }

    [Fact]
    public async Task While_the_server_is_down_requests_are_rejected_and_its_status_says_so()
    {
        await AwaitLeader();
        await Fail();

        var proposal = Propose(Only, "command");
        var query = Query(Only, "query");
        await Await(() => proposal.IsAnswered && query.IsAnswered, "both to be refused", within: TimeSpan.FromMilliseconds(1));

        Assert.Equal(RejectionReason.ShuttingDown, Assert.IsType<Rejection>(proposal.Failure).Reason);
        Assert.Equal(RejectionReason.ShuttingDown, Assert.IsType<Rejection>(query.Failure).Reason);
        Assert.NotNull(Status(Only).DownReason);
    }

    private protected override RaftSettings Adjust(RaftSettings settings) =>
        settings with { RestartBackoffMin = TimeSpan.FromSeconds(1), RestartBackoffMax = TimeSpan.FromSeconds(4) };

    private async Task Fail()
    {
        Journal(Only).FailNext();
        Propose(Only, "fails");
        await Await(() => Status(Only).DownReason is not null, "the server to stop");
    }

    private async Task<double> SecondsDown()
    {
        await AwaitLeader();
        await Fail();
        var since = Elapsed;
        await Await(() => Status(Only).DownReason is null, "the server to start again");
        return (Elapsed - since).TotalSeconds;
    }
}
