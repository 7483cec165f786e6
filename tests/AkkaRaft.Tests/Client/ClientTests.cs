using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Client;

/// <summary>A user's whole state machine.</summary>
public sealed class Counter : IStateMachine, IStateDigest
{
    private long _value;

    /// <inheritdoc />
    public string Digest => _value.ToString();

    /// <inheritdoc />
    public object? Apply(LogIndex index, object command) => command is long by ? _value += by : "a number is expected";

    /// <inheritdoc />
    public object? Query(object query) => _value;
}

/// <summary>The public client, in virtual time.</summary>
public sealed class ClientTests() : RaftTestKit(stateMachine: () => new Counter())
{
    [Fact]
    public async Task A_client_finds_the_leader_and_gets_results()
    {
        using var client = CreateClient();

        var first = await Await(client.ProposeAsync<long>(5L));
        var second = await Await(client.ProposeAsync<long>(7L));
        var read = await Await(client.QueryAsync<long>("value"));

        Assert.Equal((5, 12, 12), (first.Result, second.Result, read));
        Assert.Equal(first.Index.Next, second.Index);
    }

    [Fact]
    public async Task A_server_that_was_asked_before_it_listened_still_reports_its_status()
    {
        using var client = CreateClient();
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        await Crash(follower);

        var status = client.StatusAsync(ContactPoints[Servers.ToList().IndexOf(follower)]);
        await Await(() => Status(leader).UnresponsiveMembers.Contains(follower), "the leader to miss the follower");
        await Restart(follower);

        Assert.Equal(follower, (await Await(status)).Server);
    }

    [Fact]
    public async Task Many_requests_of_one_client_are_in_progress_at_once()
    {
        using var client = CreateClient();

        var results = await Await(Task.WhenAll(Enumerable.Range(0, 5000).Select(_ => client.ProposeAsync<long>(1L))));

        Assert.Equal(5000, results.Select(result => result.Index).Distinct().Count());
        Assert.Equal(5000, await Await(client.QueryAsync<long>("value")));
    }

    [Fact]
    public async Task A_client_continues_with_the_next_leader_after_a_crash()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        var leader = await AwaitLeader();

        await Crash(leader);
        var next = await Await(client.QueryAsync<long>("value"));

        Assert.Equal(1, next);
        await Await(client.ProposeAsync<long>(1L));
        await Restart(leader);
        await AwaitConvergence();
    }

    [Fact]
    public async Task Without_a_session_a_proposal_at_a_crashed_leader_is_reported_as_indeterminate_with_the_facts()
    {
        using var client = CreateClient(settings => settings with { Session = false });
        await Await(client.ProposeAsync<long>(1L));
        var leader = await AwaitLeader();
        HoldStateMachine(leader);
        var doubtful = client.ProposeAsync<long>(1L);
        await Await(() => Status(leader).CommitIndex > Status(leader).LastApplied, "the command to be committed and held");

        await Crash(leader);
        var failure = await Assert.ThrowsAsync<ProposalIndeterminateException>(() => Await(doubtful));

        Assert.Equal(IndeterminateReason.LeadershipLost, failure.Reason);
        Assert.NotNull(failure.Diagnostics.Server);
        Assert.Contains("term", failure.Message);
    }

    /// <summary>Regression: the client gave these commands up at the new term, although their former leader was about to answer.</summary>
    [Fact]
    public async Task Without_a_session_slow_commands_get_their_results_across_a_transfer()
    {
        using var client = CreateClient(settings => settings with { Session = false });
        await Await(client.ProposeAsync<long>(1L));
        var leader = await AwaitLeader();
        var committed = Status(leader).CommitIndex + 8;
        HoldStateMachine(leader);
        var slow = Enumerable.Range(0, 8).Select(_ => client.ProposeAsync<long>(1L)).ToList();
        await Await(() => Status(leader).CommitIndex >= committed, "the commands to be committed and held");

        await Await(client.TransferLeadershipAsync(Servers.First(server => server != leader)));
        await Advance(TimeSpan.FromSeconds(1));
        ReleaseStateMachine(leader);

        Assert.Equal([2, 3, 4, 5, 6, 7, 8, 9], (await Await(Task.WhenAll(slow))).Select(each => each.Result));
    }

    /// <summary>Regression: a proposal went to the dead leader that followers still reported, so its outcome was indeterminate.</summary>
    [Fact]
    public async Task Without_a_session_nothing_is_sent_to_a_leader_that_only_other_servers_report()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();
        await Crash(leader);
        string[] theDeadOneFirst = [.. ContactPoints.OrderBy(contact => contact != AddressOf(leader))];
        using var client = CreateClient(settings => settings with { Session = false, AsksOneFirst = true }, theDeadOneFirst);

        var committed = await Await(client.ProposeAsync<long>(1L));

        Assert.Equal(1, committed.Result);
    }

    [Fact]
    public async Task Without_a_quorum_the_error_names_who_does_not_answer()
    {
        using var client = CreateClient();
        var leader = await AwaitLeader();
        foreach (var server in Servers.Where(server => server != leader))
        {
            await Crash(server);
        }

        await Await(() => Status(leader).Role != RaftRole.Leader, "the lonely leader to step down");
        var failure = await Assert.ThrowsAsync<ProposalRejectedException>(() => Await(client.ProposeAsync<long>(1L)));

        Assert.Equal(RejectionReason.NoLeaderKnown, failure.Reason);
        Assert.All(Servers.Where(server => server != leader), server => Assert.Contains(server.Value, failure.Message));
    }

    [Fact]
    public async Task A_megabyte_is_rejected_by_the_client_itself()
    {
        using var client = CreateClient();

        var failure = await Assert.ThrowsAsync<ProposalRejectedException>(() => client.ProposeAsync<string>(new string('x', 1024 * 1024)));

        Assert.Equal(RejectionReason.TooLarge, failure.Reason);
    }

    [Fact]
    public async Task A_result_of_an_unexpected_type_is_reported_with_the_index()
    {
        using var client = CreateClient();

        var failure = await Assert.ThrowsAsync<ResultUnavailableException>(() => Await(client.ProposeAsync<int>(3L)));

        Assert.Contains("System.Int64", failure.Message);
        Assert.True(failure.Index > LogIndex.Zero);
    }

    [Fact]
    public async Task A_status_reports_the_last_digest_compared_and_its_index()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(42L));
        var compared = await Await(client.CompareStatesAsync());
        await Await(client.ProposeAsync<long>(1L));
        await AwaitConvergence();

        foreach (var contact in ContactPoints)
        {
            var status = await Await(client.StatusAsync(contact, withDigest: true));
            Assert.Equal(("42", compared), (status.Digest, status.DigestIndex));
        }
    }

    [Fact]
    public async Task A_cancelled_request_stops_waiting()
    {
        using var client = CreateClient("akka://test/user/nobody");
        using var cancellation = new CancellationTokenSource();
        var request = client.QueryAsync<long>("value", cancellation.Token);

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
    }
}
