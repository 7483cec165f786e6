using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Faults;

/// <summary>Deploys new builds while commands throw. The first two fix such a command, and so do two in three later ones.</summary>
internal static class Deployments
{
    public static IEnumerable<Fault> All =>
    [
        new("deploy", Impact.Undisturbed, OneAtATimeAsync),
        new("deploy-all", Impact.Undisturbed, AllAtOnceAsync),
    ];

    private static async Task OneAtATimeAsync(Strike strike)
    {
        var placement = await strike.Subject.PlacementAsync();
        var fingerprint = await strike.Subject.FingerprintAsync();
        var build = NextBuild(strike);
        var nodes = strike.All();
        await strike.OnAsync([build, .. nodes], async () =>
        {
            foreach (var node in nodes)
            {
                await node.StopAsync();
                node.Build = build;

                // From now on, a leader can have a fix that the remaining nodes lack.
                Array.ForEach(nodes, other => other.MayHalt = other.Build.Fixes < build.Fixes);
                strike.Cluster.Start(node);
                await strike.Cluster.AwaitReadyAsync(node);
            }
        });

        await strike.Subject.AwaitHealthAsync();
        CheckHalts(nodes);

        // Otherwise this fault would be only a restart. For the store it is, because we have only one build of the program.
        if (strike.Cluster.Options.Subject != SubjectKind.Store && await strike.Subject.FingerprintAsync() == fingerprint)
        {
            throw new SoakFailure($"The servers cannot tell {build} from the one before.");
        }

        // A node that repairs itself gets a new id in a region.
        if (strike.Cluster.Damaged is null && await strike.Subject.PlacementAsync() is var after && after != placement)
        {
            throw new SoakFailure($"A rolling restart has moved replicas. Before: {placement}. After: {after}.");
        }
    }

    private static Task AllAtOnceAsync(Strike strike)
    {
        var build = NextBuild(strike);
        var nodes = strike.All();
        return strike.OnAsync([build], async () =>
        {
            await Task.WhenAll(nodes.Select(node => node.StopAsync()));
            Array.ForEach(nodes, node => node.Build = build);
            strike.Cluster.Start(nodes[..^1]);
            await strike.WaitAsync(0.1, 2);
            strike.Cluster.Start(nodes[^1]);
        });
    }

    private static Build NextBuild(Strike strike)
    {
        var current = strike.Cluster.Build;
        strike.Cluster.Build = current.Next(fixesBug: strike.Random.Next(3) > 0 || current.Number < 2);
        return strike.Cluster.Build;
    }

    /// <summary>Only a leader with the fix is a reason to halt. A follower with the fix must not hold up the others.</summary>
    private static void CheckHalts(SoakNode[] nodes)
    {
        // Each node has been restarted, so these are all terms of the new build.
        var led = nodes.SelectMany(node => node.LedIn).ToList();
        foreach (var node in nodes)
        {
            while (node.HaltedIn.TryDequeue(out var halt))
            {
                if (!led.Exists(earlier => earlier.Group == halt.Group && earlier.Term <= halt.Term))
                {
                    throw new SoakFailure($"{node} halted in {halt}, before any node with the fix had led.");
                }
            }
        }
    }
}
