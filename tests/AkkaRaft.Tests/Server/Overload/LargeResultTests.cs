using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.TestKit;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>The result of a command cannot wait, and cannot be built again. Here it begins with the number of commands so far.</summary>
public sealed class LargeResultTests() : RaftTestKit(stateMachine: () => new Uploads())
{
    private const long Large = 100_000;

    protected override bool ComparesStates => false;

    [Fact]
    public async Task A_result_is_sent_although_queries_would_have_to_wait()
    {
        using var client = CreateClient();
        Overdraw(budgets: 2);

        Assert.Equal(Large, (await Await(client.ProposeAsync<byte[]>(Large))).Result.Length);
    }

    [Fact]
    public async Task Far_beyond_the_budget_a_command_applies_once_and_its_caller_learns_that_the_result_is_dropped()
    {
        using var client = CreateClient();
        Overdraw(budgets: 6);

        var failure = await Assert.ThrowsAsync<ResultUnavailableException>(() => Await(client.ProposeAsync<byte[]>(Large)));

        Assert.Contains("too many large results", failure.Message);
        Assert.Equal([2], (await Await(client.ProposeAsync<byte[]>(1L))).Result);
    }

    [Fact]
    public async Task A_retry_gets_the_large_result_whose_first_answer_was_lost()
    {
        using var client = CreateClient();

        var result = (await Await(await ProposeAndLoseAnswerAsync(client))).Result;

        Assert.Equal((Large, 1), (result.Length, (int)result[0]));
    }

    [Fact]
    public async Task A_retry_after_a_flood_of_results_fails_with_the_reason_and_does_not_apply_again()
    {
        using var client = CreateClient();
        var proposing = await ProposeAndLoseAnswerAsync(client);
        var other = new ResultAnswer(0, new LogIndex(1), new Payload(0, "", new byte[Large]));
        for (var bytes = 0L; bytes < 3 * AnswerBudget.CapacityOfProcess; bytes += Large)
        {
            KeptResults.Of(Sys).Add(other);
        }

        var failure = await Assert.ThrowsAsync<ResultUnavailableException>(() => Await(proposing));

        Assert.Contains("had dropped its large result", failure.Message);
        Assert.Equal([2], (await Await(client.ProposeAsync<byte[]>(1L))).Result);
    }

    private async Task<Task<Committed<byte[]>>> ProposeAndLoseAnswerAsync(RaftClient client)
    {
        var network = Scheduler.HoldsBack!;
        var isLost = false;
        Scheduler.HoldsBack = delivery =>
        {
            var isFirst = !isLost && delivery.Message is Answers { Items: [{ SizeBytes: > (int)Large }] };
            isLost |= isFirst;
            return isFirst || network(delivery);
        };
        var proposing = client.ProposeAsync<byte[]>(Large);
        await Await(() => isLost, "the first answer");
        return proposing;
    }

    private void Overdraw(int budgets)
    {
        var budget = AnswerBudget.Of(Sys);
        while (budget.UsedBytes < budgets * budget.CapacityBytes)
        {
            budget.Force(new AnswerClaim(new AnswerReader(), budget.CapacityBytes));
        }
    }

    private sealed class Uploads : IStateMachine
    {
        private byte _count;

        public object? Apply(LogIndex index, object command)
        {
            var result = new byte[(long)command];
            result[0] = ++_count;
            return result;
        }

        public object? Query(object query) => _count;
    }
}
