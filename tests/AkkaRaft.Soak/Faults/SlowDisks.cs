using AkkaRaft.Soak.Nodes;
using AkkaRaft.Testing;

namespace AkkaRaft.Soak.Faults;

/// <summary>Disks on which each sync takes long, as on cloud volumes that have used up their burst credits. Writes must go on.</summary>
internal static class SlowDisks
{
    /// <summary>Half of these reach the longest election timeout. All are below the limit for a stalled journal, which is 3 s.</summary>
    private static readonly int[] DelayMilliseconds = [100, 400, 800, 1000, 1200, 1500];

    public static IEnumerable<Fault> All =>
    [
        new("disk-slow", Impact.Procedure, async strike => await SlowDownAsync(strike, [await strike.VictimAsync()], WaitForWriteAsync)),
        new("disks-slow", Impact.Undisturbed, strike => SlowDownAllAsync(strike, WaitForWriteAsync)),
        new("disks-slow-and-kill", Impact.Undisturbed, SlowDownAndKillAsync),
    ];

    private static async Task SlowDownAndKillAsync(Strike strike)
    {
        await SlowDownAllAsync(strike, KillLeaderAsync);

        // The leader returns only now. With its quick disk, it could have helped the others to an election.
        strike.Cluster.Start(strike.Members.Where(node => node.ProcessId is null && !node.HasEndedByItself));
    }

    /// <summary>No link breaks meanwhile, so nothing excuses a quarantine.</summary>
    private static async Task SlowDownAllAsync(Strike strike, Func<Strike, SlowSyncs, Task> meanwhile)
    {
        var nodes = strike.All();
        Array.ForEach(nodes, node => node.MayBeQuarantined = false);
        await SlowDownAsync(strike, nodes, meanwhile);
        Array.ForEach(nodes, node => node.MayBeQuarantined = true);
    }

    private static Task SlowDownAsync(Strike strike, SoakNode[] nodes, Func<Strike, SlowSyncs, Task> meanwhile)
    {
        var delay = TimeSpan.FromMilliseconds(DelayMilliseconds[strike.Random.Next(DelayMilliseconds.Length)]);
        return strike.OnAsync([.. nodes, $"{delay.TotalMilliseconds} ms per sync"], async () =>
        {
            await using var slow = await SlowSyncs.StartAsync(nodes.Select(node => node.ProcessId).OfType<int>(), delay);
            strike.Cluster.HasSlowDisks = true;
            await strike.WaitAsync(4, 12);
            await meanwhile(strike, slow);
            strike.Cluster.HasSlowDisks = false;
        });
    }

    private static async Task KillLeaderAsync(Strike strike, SlowSyncs slow)
    {
        var leader = await strike.LeaderAsync();
        if (leader.ProcessId is { } process)
        {
            await slow.ReleaseAsync(process);
        }

        SoakNode.Kill(leader);
        strike.Cluster.Log.Print($"  killed {leader}");
        await WaitForWriteAsync(strike, slow);
    }

    private static async Task WaitForWriteAsync(Strike strike, SlowSyncs _)
    {
        var log = strike.Cluster.Log;
        var start = log.Now;
        await strike.Subject.AwaitLeadersAsync();
        await strike.Workload.AwaitNewWriteAsync();
        log.Print($"  a new write succeeded after {(log.Now - start).TotalSeconds:0.0} s");
    }
}
