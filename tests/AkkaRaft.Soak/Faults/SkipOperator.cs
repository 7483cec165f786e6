using System.Text.RegularExpressions;
using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Faults;

/// <summary>
/// Follows the advice of a halt that waits for a former leader. It acts only once a disk has been lost, because only then can that leader
/// be gone or have forgotten. Any other such halt must end by itself.
/// </summary>
internal static partial class SkipOperator
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    public static async Task WatchAsync(Cluster cluster, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (cluster.HasLostDisk && await AdviceAsync(cluster) is { } command)
            {
                // The leader refuses until the lost node is back or removed. The advice then still stands at the next turn.
                await cluster.Log.DuringAsync(
                    "skip", command, () => Akkaraft.RunAsync(cluster, [.. command.Split(' '), .. cluster.Tls.Options()]));
            }
        }
    }

    private static async Task<string?> AdviceAsync(Cluster cluster)
    {
        var probes = await Task.WhenAll(cluster.Members.Select(node => cluster.ProbeAsync(node, "readyz")));
        return probes.Select(probe => Advice().Match(probe.Text)).FirstOrDefault(match => match.Success)?.Groups[1].Value;
    }

    [GeneratedRegex(@"`akkaraft (skip \d+ --all[^`]*)`")]
    private static partial Regex Advice();
}
