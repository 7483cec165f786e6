using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Faults;

/// <summary>More requests than the cluster can serve. The clients that are checked go on meanwhile, over the same connections.</summary>
internal static class Floods
{
    private const int Seconds = 18;
    private const int StepsPerSecond = 20;
    private const int FirstRate = 100;

    /// <summary>The rate is this multiple of the most successes that a second has had. So it finds each subject's capacity.</summary>
    private const int Load = 3;

    public static IEnumerable<Fault> All =>
    [
        new("overload", Impact.Undisturbed, strike => strike.OnAsync([], () => OverloadAsync(strike))),
        new("overload-and-kill", Impact.Procedure, OverloadAndKillAsync),
    ];

    private static async Task OverloadAsync(Strike strike)
    {
        var flood = await FloodAsync(strike);
        if (flood.Successes == flood.Offered)
        {
            throw new SoakFailure($"All {flood.Offered} requests succeeded, so they were no overload.");
        }

        if (flood.LateSuccesses == 0)
        {
            throw new SoakFailure($"The cluster has collapsed: no request succeeded in the last {Seconds / 3} s of the flood.");
        }
    }

    private static async Task OverloadAndKillAsync(Strike strike)
    {
        var leader = await strike.LeaderAsync();
        await strike.OnAsync([leader], async () =>
        {
            var flood = FloodAsync(strike);
            await strike.WaitAsync(3, 9);
            SoakNode.Kill(leader);
            await strike.WaitAsync(0.5, 4);
            strike.Cluster.Start(leader);
            await flood;
        });
    }

    private static async Task<Flood> FloodAsync(Strike strike)
    {
        List<Task<bool>> requests = [];
        List<int> bySecond = [];
        using var steps = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / StepsPerSecond));
        while (bySecond.Count < Seconds)
        {
            var rate = Math.Max(FirstRate, Load * bySecond.DefaultIfEmpty().Max());
            for (var step = 0; step < StepsPerSecond; step++)
            {
                requests.AddRange(Enumerable.Range(requests.Count, rate / StepsPerSecond).Select(strike.Subject.SendCostlyAsync));
                await steps.WaitForNextTickAsync();
            }

            bySecond.Add(requests.Count(request => request is { IsCompletedSuccessfully: true, Result: true }) - bySecond.Sum());
        }

        var outcomes = await Task.WhenAll(requests).WaitAsync(Cluster.Timeout);
        strike.Cluster.Log.Print($"the flood had {outcomes.Length} requests, and these successes per second: {string.Join(' ', bySecond)}");
        return new Flood(outcomes.Length, outcomes.Count(succeeded => succeeded), bySecond.TakeLast(Seconds / 3).Sum());
    }

    private sealed record Flood(int Offered, int Successes, int LateSuccesses);
}
