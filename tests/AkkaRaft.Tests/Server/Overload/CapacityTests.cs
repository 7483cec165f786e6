using AkkaRaft.Core.Messages;

namespace AkkaRaft.Tests.Server.Overload;

/// <summary>A cluster keeps working at its capacity under overload, and recovers as soon as the load falls.</summary>
public sealed class CapacityTests : OverloadKit
{
    private const int FloodSeconds = 20;

    public static TheoryData<string, double, int> Table { get; } = CreateTable();

    [Fact]
    public Task Three_times_the_capacity_does_not_bring_the_successes_to_zero() => FloodAsync("mixed", load: 3, clients: 1, costMs: 20);

    [Theory]
    [Trait("Lane", "nightly-overload")]
    [MemberData(nameof(Table))]
    public Task Slow_requests(string kind, double load, int clients) => FloodAsync(kind, load, clients, costMs: 50);

    [Theory]
    [Trait("Lane", "nightly-overload")]
    [MemberData(nameof(Table))]
    public Task Quick_requests(string kind, double load, int clients) => FloodAsync(kind, load, clients, costMs: 1);

    [Theory]
    [Trait("Lane", "nightly-overload")]
    [InlineData(100, 0, 5)]
    [InlineData(0, 150, 5)]
    [InlineData(0, 150, 200)]
    public async Task Slow_commits_cost_no_capacity(int syncMs, int roundTripMs, int costMs)
    {
        await AwaitLeader();
        var client = CreateClient();
        var capacity = 1000.0 / costMs;
        Servers.ToList().ForEach(server => Journal(server).Delay(TimeSpan.FromMilliseconds(syncMs)));
        Network.Delay<RaftMessage>(TimeSpan.FromMilliseconds(roundTripMs / 2));

        var flood = Offer(3 * capacity, FloodSeconds, _ => Start(client, costMs));
        await Advance(Seconds(FloodSeconds));

        var inSecondHalf = flood.Count(each => each.Ending == Ending.Succeeded && each.EndedAt > Elapsed - Seconds(FloodSeconds / 2));
        Assert.InRange(inSecondHalf / (capacity * FloodSeconds / 2), 0.9, 1.1);
    }

    private static TheoryData<string, double, int> CreateTable()
    {
        TheoryData<string, double, int> table = [];
        foreach (var kind in new[] { "commands", "queries", "mixed" })
        {
            foreach (var load in new[] { 1.3, 3, 10 })
            {
                table.Add(kind, load, 1);
                table.Add(kind, load, 50);
            }
        }

        return table;
    }

    private async Task FloodAsync(string kind, double load, int clients, int costMs)
    {
        var leader = await AwaitLeader();
        var term = Status(leader).Term;
        var all = Enumerable.Range(0, clients).Select(_ => CreateClient()).ToList();
        var random = new Random(CurrentSeed);
        var capacity = 1000.0 / costMs;

        var flood = Offer(load * capacity, FloodSeconds, Next);
        await Advance(Seconds(FloodSeconds));
        var fellAt = Elapsed;
        var calm = Offer(capacity / 2, seconds: 6, Next);
        await Advance(Seconds(11));

        var inSecondHalf = flood.Count(
            each => each.Ending == Ending.Succeeded && each.EndedAt > fellAt - Seconds(FloodSeconds / 2) && each.EndedAt <= fellAt);
        var failedCommands = flood.Concat(calm).Where(each => !each.IsQuery && each.Ending != Ending.Succeeded).ToList();
        Assert.InRange(inSecondHalf / (capacity * FloodSeconds / 2), 0.9, 1.1);
        Assert.InRange(failedCommands.Count(each => each.Ending != Ending.Rejected), 0, failedCommands.Count / 100);
        AssertAllSucceed(calm.Where(each => each.StartedAt >= fellAt + Seconds(2)));
        Assert.All(Servers, server => Assert.Equal(term, Status(server).Term));

        // No rejected command is in the log, and no other one is there twice.
        var possible = flood.Concat(calm).Where(each => !each.IsQuery && each.Ending != Ending.Rejected).ToList();
        Assert.InRange(Applied(leader).Count, possible.Count(each => each.Ending == Ending.Succeeded), possible.Count);

        Outcome Next(int number) =>
            Start(all[random.Next(clients)], costMs, isQuery: kind == "queries" || (kind == "mixed" && number % 2 == 0));
    }
}
