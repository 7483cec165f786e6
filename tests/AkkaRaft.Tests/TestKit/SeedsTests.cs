using System.Collections.Concurrent;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.TestKit;

/// <summary><c>[Seeds]</c> on xunit v2. <c>FailingSeedTests</c> in AkkaRaft.EndToEnd tests what a failure prints.</summary>
public sealed class SeedsTests() : RaftTestKit(seed: 1000)
{
    private static readonly ConcurrentDictionary<int, bool> Seen = [];

    [Seeds(5)]
    public async Task Each_seed_runs_once()
    {
        await AwaitLeader();

        Assert.InRange(CurrentSeed, 1, 5);
        Assert.True(Seen.TryAdd(CurrentSeed, true));
    }

    [Fact]
    public void A_fact_keeps_the_seed_of_the_constructor() => Assert.Equal(1000, CurrentSeed);

    [Fact]
    public void No_seeds_are_refused() =>
        Assert.Contains("Use at least 1", Assert.Throws<RaftTestException>(() => SeedRange.Of(0)).Message);
}
