using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>Large results wait for room in the budget of answers. A query names its result's size, and waits for a write.</summary>
public sealed class LargeAnswerTests : RaftTestKit
{
    private const long Large = 100_000;

    private readonly Counts _counts;
    private readonly List<Answers> _sent = [];
    private Func<Answers, bool> _isLost = _ => false;

    public LargeAnswerTests()
        : this(new Counts())
    {
    }

    private LargeAnswerTests(Counts counts)
        : base(stateMachine: () => new Downloads(counts))
    {
        _counts = counts;
        var network = Scheduler.HoldsBack!;
        Scheduler.HoldsBack = delivery =>
        {
            if (delivery.Message is not Answers answers)
            {
                return network(delivery);
            }

            _sent.Add(answers);
            return _isLost(answers) || network(delivery);
        };
    }

    protected override bool ComparesStates => false;

    private AnswerBudget Budget => AnswerBudget.Of(Sys);

    [Fact]
    public async Task Equal_queries_that_wake_together_run_once_and_share_one_result()
    {
        using var client = CreateClient();
        var waiting = await WaitingAsync(client, Enumerable.Repeat(Large, 200));

        await Await(client.ProposeAsync<long>(1L));

        Assert.All(await Await(Task.WhenAll(waiting)), result => Assert.Equal(Large, result.Length));
        Assert.Equal(1, _counts.Results);
        Assert.Contains(_sent, answers => answers is { SharesResults: true, Items.Count: 200 });
        await Await(() => Budget.UsedBytes == 0, "the receipt to free the room");
    }

    [Fact]
    public async Task Different_queries_get_their_own_results_and_a_later_query_sees_the_later_state()
    {
        using var client = CreateClient();
        var waiting = await WaitingAsync(client, [Large, Large + 1, Large]);

        await Await(client.ProposeAsync<long>(1L));
        var results = await Await(Task.WhenAll(waiting));
        await Await(client.ProposeAsync<long>(1L));

        Assert.Equal([Large, Large + 1, Large], results.Select(result => result.LongLength));
        Assert.Equal(2, (await Await(client.QueryAsync<byte[]>(Large)))[0]);
    }

    [Fact]
    public async Task A_client_that_takes_nothing_gets_only_its_share_and_the_rest_once_it_reads_again()
    {
        using var client = CreateClient();
        var waiting = await WaitingAsync(client, Enumerable.Range(0, 400).Select(number => Large + number));
        using var writer = CreateClient();
        _isLost = answers => answers.Receipt != 0;

        await Await(writer.ProposeAsync<long>(1L));
        await Advance(TimeSpan.FromSeconds(3));
        var lost = _sent.SelectMany(answers => answers.Items).OfType<ResultAnswer>().Count(answer => answer.SizeBytes > Large);
        Assert.InRange(lost * Large, Large, 16 << 20);

        _isLost = _ => false;
        await Await(() => waiting.Count(query => query.IsCompletedSuccessfully) == 400 - lost, "the other results to arrive");
    }

    [Fact]
    public async Task A_large_result_waits_for_room_while_small_results_and_writes_pass()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        var others = FillBudget();

        var large = client.QueryAsync<byte[]>(Large);
        await Advance(TimeSpan.FromSeconds(2));
        Assert.Single(await Await(client.QueryAsync<byte[]>(1L)));
        await Await(client.ProposeAsync<long>(1L));
        Assert.False(large.IsCompleted);
        others.ForEach(Budget.Release);

        // It ran once when it arrived, and once in its turn. The client has not sent it again meanwhile.
        Assert.Equal(2, (await Await(large))[0]);
        Assert.Equal(3, _counts.Results);
    }

    [Fact]
    public async Task A_query_that_finds_no_room_in_time_is_rejected_as_overloaded()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        FillBudget();

        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(client.QueryAsync<byte[]>(Large)));

        Assert.Equal((RejectionReason.Overloaded, false), (failure.Reason, failure.IsFinal));
        Assert.Contains("too many large answers", failure.Message);
    }

    [Fact]
    public async Task A_woken_query_outlasts_readers_that_have_stalled()
    {
        using var client = CreateClient();
        var waiting = await WaitingAsync(client, [Large]);
        FillBudget();

        await Await(client.ProposeAsync<long>(1L));
        await Advance(AnswerBudget.MaxStall / 2);
        Assert.False(waiting[0].IsCompleted);

        Assert.Equal(Large, (await Await(waiting[0])).Length);
    }

    [Fact]
    public async Task The_room_of_a_client_that_has_gone_is_freed()
    {
        using var client = CreateClient();
        await WaitingAsync(client, [Large]);
        using var writer = CreateClient();
        client.Dispose();

        await Await(writer.ProposeAsync<long>(1L));
        await Await(() => Budget.UsedBytes > 0, "the result to be sent");
        await Advance(TimeSpan.FromSeconds(121));

        Assert.Equal(0, Budget.UsedBytes);
    }

    [Theory]
    [InlineData(true, RejectionReason.Overloaded)]
    [InlineData(false, null)]
    public async Task A_lack_of_memory_is_no_final_failure_of_a_query(bool lacksMemory, RejectionReason? reason)
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        _counts.Failure = lacksMemory ? new InsufficientMemoryException() : new InvalidOperationException();

        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => Await(client.QueryAsync<byte[]>(Large)));

        Assert.Equal((reason, !lacksMemory), (failure.Reason, failure.IsFinal));
    }

    private async Task<List<Task<byte[]>>> WaitingAsync(RaftClient client, IEnumerable<long> sizes)
    {
        var queries = sizes.Select(size => client.QueryAsync<byte[]>(size)).ToList();
        await Await(
            () => _sent.SelectMany(answers => answers.Items).OfType<WaitingAnswer>().DistinctBy(each => each.Id).Count() == queries.Count,
            "all queries to wait");
        return queries;
    }

    private List<AnswerClaim> FillBudget()
    {
        List<AnswerClaim> claims = [new(new AnswerReader(), Budget.CapacityBytes), new(new AnswerReader(), Budget.CapacityBytes)];
        claims.ForEach(Budget.Force);
        return claims;
    }

    private sealed class Counts
    {
        public int Results { get; set; }

        public Exception? Failure { get; set; }
    }

    private sealed class Downloads(Counts counts) : IStateMachine
    {
        private long _value;

        public object? Apply(LogIndex index, object command) => _value += (long)command;

        public object? Query(object query)
        {
            if (_value == 0)
            {
                return BlockingQuery.Instance;
            }

            counts.Results++;
            var result = counts.Failure is { } failure ? throw failure : new byte[(long)query];
            result[0] = (byte)_value;
            return result;
        }
    }
}
