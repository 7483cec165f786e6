using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>A counter whose queries wait until it has reached a given value.</summary>
public sealed class PatientCounter : IStateMachine
{
    private long _value;

    /// <inheritdoc />
    public object? Apply(LogIndex index, object command) => _value += (long)command;

    /// <inheritdoc />
    public object? Query(object query) => _value >= (long)query ? _value : BlockingQuery.Instance;
}

/// <summary>Queries that block on a server until the state satisfies them.</summary>
public sealed class WaitingQueryTests() : RaftTestKit(stateMachine: () => new PatientCounter())
{
    [Fact]
    public async Task A_query_of_the_kit_is_not_answered_while_it_waits()
    {
        var leader = await AwaitLeader();
        var query = Query(leader, 1L);
        await Advance(TimeSpan.FromSeconds(1));
        Assert.False(query.IsAnswered);

        Propose(leader, 1L);

        await AwaitAnswer(query);
        Assert.True(query.Succeeded);
    }

    [Fact]
    public async Task A_query_is_answered_when_its_state_is_reached_long_after_the_usual_timeout()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        var waiting = client.QueryAsync<long>(3L);

        await Advance(TimeSpan.FromSeconds(15));
        await Await(client.ProposeAsync<long>(1L));
        Assert.False(waiting.IsCompleted);
        await Await(client.ProposeAsync<long>(1L));

        Assert.Equal(3, await Await(waiting));
    }

    [Fact]
    public async Task A_query_that_waits_at_a_follower_is_answered_there()
    {
        using var client = CreateClient();
        var written = await Await(client.ProposeAsync<long>(1L));
        var leader = await AwaitLeader();
        var follower = ContactPoints[Servers.ToList().FindIndex(server => server != leader)];
        var waiting = client.QueryAsync<long>(2L, Consistency.AtIndex(written.Index), follower);
        await Advance(TimeSpan.FromSeconds(8));

        await Await(client.ProposeAsync<long>(1L));

        Assert.Equal(2, await Await(waiting));
    }

    [Fact]
    public async Task A_query_whose_state_is_not_reached_in_time_says_so()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        var waiting = client.QueryAsync<long>(2L);

        await Advance(TimeSpan.FromSeconds(21));
        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(waiting));

        Assert.True(failure.TimedOut);
        Assert.Contains("did not happen within 20s", failure.Message);
    }

    [Fact]
    public async Task A_canceled_query_frees_its_place_in_the_client()
    {
        using var client = CreateClient(settings => settings with { MaxPendingRequests = 1 });
        using var cancellation = new CancellationTokenSource();
        _ = client.QueryAsync<long>(1L, cancellation.Token);
        await Advance(TimeSpan.FromSeconds(3));

        await cancellation.CancelAsync();
        await Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(0, await Await(client.QueryAsync<long>(0L)));
    }

    [Fact]
    public async Task A_query_keeps_waiting_at_the_next_leader()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        var waiting = client.QueryAsync<long>(2L);
        await Advance(TimeSpan.FromSeconds(3));

        await Crash(await AwaitLeader());
        await Await(client.ProposeAsync<long>(1L));

        Assert.Equal(2, await Await(waiting));
    }

    [Fact]
    public async Task A_query_has_one_deadline_across_two_leaders_and_may_end_before_one_that_came_earlier()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        var waiting = client.QueryAsync<long>(2L);
        await Advance(TimeSpan.FromSeconds(12));
        var leader = await AwaitLeader();
        var successor = Servers.First(server => server != leader);
        var later = client.QueryAsync<long>(2L, Consistency.Local, AddressOf(successor));
        await Advance(TimeSpan.FromSeconds(1));

        await Await(client.TransferLeadershipAsync(successor));

        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(waiting));
        Assert.True(failure.TimedOut);
        Assert.InRange(failure.Diagnostics.Elapsed, TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(21));
        Assert.False(later.IsCompleted);
    }

    [Fact]
    public async Task Waiting_queries_do_not_exceed_the_limit()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        var waiting = Enumerable.Range(0, 4).Select(_ => client.QueryAsync<long>(2L)).ToList();

        await Await(() => waiting.Any(query => query.IsCompleted), "one query to be refused");
        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Task.WhenAny(waiting).Unwrap());
        await Await(client.ProposeAsync<long>(1L));
        await Await(() => waiting.All(query => query.IsCompleted), "the others to be answered");

        Assert.Equal(RejectionReason.Overloaded, failure.Reason);
        Assert.Equal(3, waiting.Count(query => query.IsCompletedSuccessfully));
    }

    private protected override RaftSettings Adjust(RaftSettings settings) =>
        settings with { QueryWaitMax = TimeSpan.FromSeconds(20), MaxWaitingQueries = 3 };
}
