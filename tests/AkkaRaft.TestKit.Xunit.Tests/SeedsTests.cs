using System.Collections.Concurrent;

namespace AkkaRaft.TestKit.Xunit.Tests;

/// <summary><c>[Seeds]</c> on xunit v3. <c>FailingSeedTests</c> in AkkaRaft.EndToEnd runs this project with a seed that fails.</summary>
public sealed class SeedsTests() : RaftTestKit(seed: 1000)
{
    private static readonly ConcurrentDictionary<int, bool> Seen = [];

    [Seeds(5)]
    public async Task Each_seed_runs_once()
    {
        await AwaitLeader();

        Assert.InRange(CurrentSeed, 1, 5);
        Assert.True(Seen.TryAdd(CurrentSeed, true));
        Assert.NotEqual(Environment.GetEnvironmentVariable("AKKARAFT_TEST_FAILING_SEED"), $"{CurrentSeed}");
    }
}
