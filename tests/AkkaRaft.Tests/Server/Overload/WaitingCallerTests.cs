using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>An overloaded cluster spends its capacity on the callers who still wait. Commands take 5 ms.</summary>
public abstract class WaitingCallerKit(int clients) : OverloadKit
{
    private const int CostMs = 5;
    private const double Capacity = 1000 / CostMs;

    private Random Random => field ??= new Random(CurrentSeed);

    protected async Task FloodAsync(double load, double patience, double atLeast)
    {
        var all = await ConnectAsync();

        var flood = Offer(load * Capacity, seconds: 8, _ => Start(all[Random.Next(clients)], CostMs, false, CancelAfter(patience)), Random);
        await Advance(Seconds(8));

        // The first seconds would hide a collapse, because the queues are still short.
        var successes = flood.Count(each => each.Ending == Ending.Succeeded && each.EndedAt > Elapsed - Seconds(4));
        Assert.InRange(successes / (4 * Capacity), atLeast, 1.1);
    }

    /// <summary>Keeps 500 to 700 calls in flight, which take 2.5 to 3.5 of their 5 seconds, and disturbs them for 5 to 9 seconds.</summary>
    protected async Task RunBatchJobAsync(bool stalls)
    {
        var all = await ConnectAsync();
        List<Outcome> job = [];
        foreach (var caller in Enumerable.Range(0, Random.Next(500, 700)))
        {
            Call(all[caller % clients]);
        }

        await Advance(Seconds(1));
        var disturbance = Random.Next(5000, 9000);
        if (stalls)
        {
            Start(CreateClient(), new string('#', disturbance));
        }
        else
        {
            Slowdown = 3;
        }

        await Advance(TimeSpan.FromMilliseconds(disturbance));
        Slowdown = 1;
        var endedAt = Elapsed;
        await Advance(Seconds(10));

        Assert.Contains(job, each => each.Ending == Ending.Rejected);
        AssertAllSucceed(job.Where(each => each.EndedAt > endedAt + Seconds(5)));

        void Call(RaftClient client)
        {
            var outcome = Start(client, CostMs);
            outcome.Then = () => Call(client);
            job.Add(outcome);
        }
    }

    private async Task<List<RaftClient>> ConnectAsync()
    {
        await AwaitLeader();
        return [.. Enumerable.Range(0, clients).Select(_ => CreateClient())];
    }
}

public sealed class WaitingCallerTests() : WaitingCallerKit(clients: 1)
{
    [Fact]
    public Task Callers_who_give_up_after_half_a_second_get_the_capacity() => FloodAsync(load: 1.3, patience: 0.5, atLeast: 0.8);

    [Fact]
    public Task A_batch_job_recovers_from_a_slow_period() => RunBatchJobAsync(stalls: false);
}

[Trait("Lane", "nightly-overload")]
public abstract class WaitingCallerTable(int clients) : WaitingCallerKit(clients)
{
    [Seeds(40)]
    public Task Giving_up_after_half_a_second_at_a_slight_overload() => FloodAsync(load: 1.3, patience: 0.5, atLeast: 0.6);

    [Seeds(40)]
    public Task Giving_up_after_half_a_second() => FloodAsync(load: 3, patience: 0.5, atLeast: 0.8);

    [Seeds(40)]
    public Task Giving_up_after_one_second() => FloodAsync(load: 3, patience: 1, atLeast: 0.8);

    [Seeds(40)]
    public Task Giving_up_after_two_seconds() => FloodAsync(load: 3, patience: 2, atLeast: 0.8);

    [Seeds(40)]
    public Task A_batch_job_after_a_slow_period() => RunBatchJobAsync(stalls: false);

    [Seeds(40)]
    public Task A_batch_job_after_a_stall() => RunBatchJobAsync(stalls: true);
}

public sealed class WaitingCallersOfOneClientTests() : WaitingCallerTable(clients: 1);

public sealed class WaitingCallersOfFiftyClientsTests() : WaitingCallerTable(clients: 50);
