using AkkaRaft.Core;
using AkkaRaft.Server;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>One slow command or query among quick commands. It costs its own time, and no election unless it lasts like a hang.</summary>
public sealed class SlowCallTests : OverloadKit
{
    private const int Forever = 1_000_000;

    private RaftClient PatientClient => field ??= CreateClient(settings => settings with { Timeout = Seconds(30) });

    [Theory]
    [InlineData(4, false)]
    [InlineData(10, false)]
    [InlineData(4, true)]
    [InlineData(10, true)]
    public async Task Commands_wait_only_for_the_time_of_one_slow_call(int seconds, bool isQuery)
    {
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        var client = CreateClient();
        var quick = Offer(perSecond: 20, seconds + 8, _ => Start(client, "quick"));
        await Advance(Seconds(1));

        var slow = Start(PatientClient, seconds * 1000, isQuery);
        await Advance(Seconds((2 * seconds) + 8));

        var successes = quick.Where(each => each.Ending == Ending.Succeeded).Select(each => each.EndedAt).Order().ToList();
        var longestGap = successes.Zip(successes.Skip(1), (earlier, later) => later - earlier).Max();
        Assert.InRange(longestGap, Seconds(seconds - 0.1), Seconds(seconds + 0.5));

        // The quick commands have a timeout of 5 s.
        AssertAllSucceed(seconds < 5 ? [slow, .. quick] : [slow, quick[^1]]);
        Assert.Equal((RaftRole.Leader, term), (Status(leader).Role, Status(leader).Term));
    }

    [Fact]
    public async Task Slow_queries_in_a_row_cost_no_election()
    {
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        var client = CreateClient();
        Offer(perSecond: 20, seconds: 24, _ => Start(client, "quick"));

        for (var query = 0; query < 5; query++)
        {
            var slow = Start(PatientClient, 4000, isQuery: true);
            await Await(() => slow.Ending == Ending.Succeeded, "the query", Seconds(10));
        }

        await Advance(Seconds(5));
        Assert.Equal((RaftRole.Leader, term), (Status(leader).Role, Status(leader).Term));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_query_that_hangs_costs_one_leader_and_is_not_sent_to_the_next(bool othersOnlyRead)
    {
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        await Await(PatientClient.ProposeAsync("quick"));

        // The kit keeps the query out of the state machine's mailbox, so it has to say that the query runs.
        Intercept = delivery =>
        {
            foreach (var query in (delivery.Message as ServeQueries)?.Queries ?? [])
            {
                query.IsRunning = QueriesRun == 0;
            }

            return false;
        };
        var hanging = PatientClient.QueryAsync<object?>(Forever);
        var since = Elapsed;
        await Advance(Seconds(1));
        var other = Start(PatientClient, "quick", isQuery: othersOnlyRead);

        await Await(() => other.Ending == Ending.Succeeded, "another leader to answer", Seconds(15));

        Assert.InRange(other.EndedAt - since, Seconds(10), Seconds(12));
        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(hanging));
        Assert.Contains($"the query has blocked the state machine of {leader}", failure.Message);
        var next = await AwaitLeader(except: leader);
        await Advance(Seconds(30));
        Assert.Equal((RaftRole.Leader, term.Next), (Status(next).Role, Status(next).Term));
    }
}
