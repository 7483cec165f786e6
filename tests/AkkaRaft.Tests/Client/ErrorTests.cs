using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server;

namespace AkkaRaft.Tests.Client;

/// <summary>Each error says what is wrong, what is expected, and what is known about the cluster.</summary>
public sealed class ErrorTests() : RaftTestKit(servers: 1)
{
    [Theory]
    [InlineData(RejectionReason.NoLeaderKnown, "has no leader")]
    [InlineData(RejectionReason.NoLeaderKnown, "have restarted and wait for a missing one")]
    [InlineData(RejectionReason.NotLeader, "is not the leader")]
    [InlineData(RejectionReason.Overloaded, "Reduce the load")]
    [InlineData(RejectionReason.TooLarge, "max-command-size")]
    [InlineData(RejectionReason.Unreadable, "serializer")]
    [InlineData(RejectionReason.NotAMember, "Ask a member")]
    [InlineData(RejectionReason.ShuttingDown, "is not running")]
    [InlineData(RejectionReason.LeaderNotReady, "leads, but is not ready yet")]
    [InlineData(RejectionReason.DiskFull, "Free some space")]
    public async Task A_refused_proposal_says_why(RejectionReason reason, string words)
    {
        using var client = ClientOf((_, _) => ScriptedServer.Refuse(reason, "some detail"), session: false);

        var failure = await Fails<ProposalRejectedException>(client.ProposeAsync<string?>("x"));

        Assert.Equal(reason, failure.Reason);
        AssertTells(failure, words, "some detail", "silent");
    }

    [Theory]
    [InlineData(RejectionReason.NotCaughtUp, "ask the leader or another server")]
    [InlineData(RejectionReason.LeaderNotReady, "just become leader")]
    [InlineData(RejectionReason.Overloaded, "Reduce the load")]
    public async Task A_refused_query_says_why(RejectionReason reason, string words)
    {
        using var client = ClientOf((_, _) => ScriptedServer.Refuse(reason));

        var failure = await Fails<QueryFailedException>(client.QueryAsync<string?>("x", Consistency.LinearizableLocal));

        Assert.Equal(reason, failure.Reason);
        AssertTells(failure, words);
    }

    [Theory]
    [InlineData(RejectionReason.InvalidChange, "is not allowed")]
    [InlineData(RejectionReason.ChangeInProgress, "another administrative operation")]
    [InlineData(RejectionReason.LeaderNotReady, "leads, but is not ready yet")]
    public async Task A_refused_change_of_members_says_why(RejectionReason reason, string words)
    {
        using var client = ClientOf((_, _) => ScriptedServer.Refuse(reason, "node9 has a used data directory"));

        var failure = await Fails<AdministrationRejectedException>(client.RemoveMemberAsync(new ServerId("node9")));

        Assert.Equal(reason, failure.Reason);
        AssertTells(failure, words, "node9 has a used data directory");
    }

    [Fact]
    public async Task A_refused_transfer_says_why()
    {
        using var client = ClientOf((_, _) => ScriptedServer.Refuse(RejectionReason.TransferFailed, "node9 is no voter"));

        var failure = await Fails<AdministrationRejectedException>(client.TransferLeadershipAsync(new ServerId("node9")));

        AssertTells(failure, "could not transfer leadership", "node9 is no voter");
    }

    [Fact]
    public async Task An_unanswered_request_is_indeterminate_and_says_who_was_asked()
    {
        using var client = ClientOf((request, _) => Opens(request));

        const string words = "did not answer in time";
        AssertTells(await Fails<ProposalIndeterminateException>(client.ProposeAsync<string?>("x")), words);
        AssertTells(await Fails<AdministrationIndeterminateException>(client.TransferLeadershipAsync()), words);
        AssertTells(await Fails<AdministrationIndeterminateException>(client.PromoteMemberAsync(new ServerId("node9"))), words);
        AssertTells(await Fails<QueryFailedException>(client.QueryAsync<string?>("x")), words);
    }

    [Fact]
    public async Task A_proposal_that_finds_no_leader_says_whom_it_asked()
    {
        using var client = CreateClient("akka://test/user/nobody");

        var failure = await Fails<ProposalRejectedException>(client.ProposeAsync<string?>("x"));

        Assert.Equal(RejectionReason.NoLeaderKnown, failure.Reason);
        Assert.Contains("no server has answered", failure.Message);
        Assert.Contains("no answer from akka://test/user/nobody", failure.Message);
    }

    [Fact]
    public async Task A_server_whose_refusal_overtakes_a_probe_is_not_called_unresponsive()
    {
        var cluster = new ScriptedCluster { History = 1 };
        var script = ScriptedServer.PropsOf((_, attempt) => attempt == 2 ? ScriptedServer.Refuse(RejectionReason.TooLarge) : null, cluster);
        Sys.ActorOf(script, ScriptedServer.Id.Value);
        using var client = CreateClient(settings => settings with { Session = false }, ScriptedServer.Address);
        var unanswered = client.ProposeAsync<string?>("x");
        await Await(() => cluster.AskedFor.Count == 1, "the first command to arrive");
        cluster.AnswersProbes = false;
        await Advance(TimeSpan.FromSeconds(1));

        var refusal = await Fails<ProposalRejectedException>(client.ProposeAsync<string?>("y"));

        Assert.Equal(RejectionReason.TooLarge, refusal.Reason);
        Assert.DoesNotContain(ScriptedServer.Address, refusal.Diagnostics.Unresponsive);
        Assert.Contains(ScriptedServer.Address, (await Fails<ProposalIndeterminateException>(unanswered)).Diagnostics.Unresponsive);
    }

    [Fact]
    public async Task A_client_that_is_full_says_so()
    {
        Sys.ActorOf(ScriptedServer.PropsOf((_, _) => null), ScriptedServer.Id.Value);
        using var client = CreateClient(settings => settings with { MaxPendingRequests = 1 }, ScriptedServer.Address);
        var first = client.QueryAsync<string?>("x");

        var failure = await Fails<ProposalRejectedException>(client.ProposeAsync<string?>("x"));

        Assert.Equal(RejectionReason.Overloaded, failure.Reason);
        Assert.Contains("max-pending-requests", failure.Message);
        Assert.False(first.IsCompleted);
    }

    /// <summary>Regression: only their number was limited, so a few hundred large requests made a node run out of memory.</summary>
    [Fact]
    public async Task A_client_whose_waiting_requests_fill_its_memory_rejects_further_ones()
    {
        Sys.ActorOf(ScriptedServer.PropsOf((_, _) => null), ScriptedServer.Id.Value);
        using var client = CreateClient(settings => settings with { MaxQueuedBytes = 1_000_000 }, ScriptedServer.Address);
        var proposals = Enumerable.Range(0, 30).Select(_ => client.ProposeAsync<string?>(new string('x', 50_000))).ToList();

        var failure = await Fails<ProposalRejectedException>(proposals[^1]);

        Assert.Equal(RejectionReason.Overloaded, failure.Reason);
        Assert.Contains("share of the memory", failure.Message);
        Assert.DoesNotContain(proposals.Take(10), proposal => proposal.IsCompleted);
    }

    [Fact]
    public async Task A_first_attempt_in_an_expired_session_is_retried_in_a_new_session()
    {
        var sessions = 0;
        using var client = ClientOf((request, _) => request switch
        {
            ProposeRequest { Entry: OpenSession } => ScriptedServer.Open(++sessions),
            ProposeRequest { Entry: SessionCommand { SessionId.Value: 1 } } => ScriptedServer.Refuse(RejectionReason.SessionExpired),
            _ => ScriptedServer.Accept(10),
        });

        await Await(client.ProposeAsync<string?>("x"));

        Assert.Equal(2, sessions);
    }

    [Fact]
    public async Task A_command_whose_session_expired_between_two_tries_is_in_doubt()
    {
        using var client = ClientOf((request, tries) =>
            Opens(request) ?? (tries == 1 ? ScriptedServer.Doubt() : ScriptedServer.Refuse(RejectionReason.SessionExpired)));

        var failure = await Fails<ProposalIndeterminateException>(client.ProposeAsync<string?>("x"));

        Assert.Equal(IndeterminateReason.SessionExpired, failure.Reason);
        AssertTells(failure, "session-timeout");
    }

    [Fact]
    public async Task A_command_in_doubt_keeps_its_number_through_all_tries()
    {
        var steps = new List<SessionCommand>();
        using var client = ClientOf((request, tries) =>
        {
            if (request is ProposeRequest { Entry: SessionCommand step })
            {
                steps.Add(step);
            }

            return Opens(request) ?? (tries < 4 ? ScriptedServer.Doubt() : ScriptedServer.Accept(10));
        });

        await Await(client.ProposeAsync<string?>("x"));

        Assert.Equal(4, steps.Count);
        Assert.Single(steps.Distinct());
    }

    [Fact]
    public async Task Acknowledgements_follow_the_answers()
    {
        var acknowledged = new List<long>();
        using var client = ClientOf((request, _) =>
        {
            if (request is ProposeRequest { Entry: SessionCommand step })
            {
                acknowledged.Add(step.Acknowledged);
            }

            return Opens(request) ?? ScriptedServer.Accept(10);
        });

        await Await(client.ProposeAsync<string?>("x"));
        await Await(client.ProposeAsync<string?>("x"));
        await Await(client.ProposeAsync<string?>("x"));

        Assert.Equal([0, 1, 2], acknowledged);
    }

    private static Answer? Opens(object request) =>
        request is ProposeRequest { Entry: OpenSession } ? ScriptedServer.Open(3) : null;

    private static void AssertTells(RaftRequestException failure, params string[] words)
    {
        Assert.All([.. words, "term 7", "last answer from scripted", "leader scripted"], text => Assert.Contains(text, failure.Message));
        Assert.DoesNotContain("..", failure.Message);
    }

    private RaftClient ClientOf(Func<object, int, Answer?> answer, bool session = true)
    {
        Sys.ActorOf(ScriptedServer.PropsOf(answer), ScriptedServer.Id.Value);
        return CreateClient(settings => settings with { Session = session }, ScriptedServer.Address);
    }

    private async Task<T> Fails<T>(Task task)
        where T : Exception
    {
        await Await(() => task.IsCompleted, "a client's request to end");
        return await Assert.ThrowsAsync<T>(() => task);
    }
}
