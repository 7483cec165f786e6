using System.Diagnostics;
using System.Globalization;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Churn;

/// <summary>Three nodes under <see cref="ChurnLoad"/>, for four minutes or for AKKARAFT_CHURN_MINUTES.</summary>
[Collection(nameof(ChurnTests))]
[CollectionDefinition(nameof(ChurnTests), DisableParallelization = true)]
[Trait("Lane", "nightly-churn")]
public sealed class ChurnTests(ITestOutputHelper output)
{
    /// <summary>The log and the history grow up to their limits, so those must be reached during the warm-up.</summary>
    private const string SmallLimits = "akka-raft { snapshot-entries = 200, store-limits.history-size = 64KiB }\n";

    /// <summary>A short timer may be running or not.</summary>
    private const int SpareTimers = 5;
    private const double HeapTolerance = 1.1;

    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(
        double.Parse(Environment.GetEnvironmentVariable("AKKARAFT_CHURN_MINUTES") ?? "4", CultureInfo.InvariantCulture));

    /// <summary>The longest that a lease of the load lives, and a little more.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(35);
    private static readonly TimeSpan MaxRest = TimeSpan.FromMinutes(2.5);

    [Fact]
    public async Task Visitors_that_come_and_go_add_no_actors_and_no_timers_and_no_heap()
    {
        using var authority = new TestAuthority("the CA");
        using var tls = new TestTls(authority).WithClientRole();
        using var probe = new ProcessProbe();
        await using var cluster = TestCluster.Prepare(new TestClusterOptions
        {
            Tls = tls,
            WithEtcd = true,
            Overrides = TestCluster.NoElections + SmallLimits,
            Environment = LoneNode.EnvironmentFor(probe),
        });
        await StartAsync(cluster, tls);
        var load = new ChurnLoad(cluster, tls);
        var clock = Stopwatch.StartNew();
        var fresh = await MeasureAsync("fresh");

        // The warm-up fills the pools and the caches, so it gives the standard for timers and the heap. It may add no actor.
        await load.RunAsync(Duration / 4);
        await Task.Delay(Rest);
        var warm = await MeasureAsync("at rest");
        for (var quarter = 1; quarter < 4; quarter++)
        {
            await load.RunAsync(Duration / 4);
            await MeasureAsync("under load");
        }

        var rested = Stopwatch.StartNew();
        List<string> growth;
        do
        {
            await Task.Delay(Rest);
            var last = await MeasureAsync("at rest");
            growth = [.. cluster.Nodes.Index().SelectMany(at => GrowthOf(at.Item.Name, fresh[at.Index], warm[at.Index], last[at.Index]))];
        }
        while (growth.Count > 0 && rested.Elapsed < MaxRest);

        Assert.Empty(growth);

        async Task<Footprint[]> MeasureAsync(string state)
        {
            var all = await Task.WhenAll(cluster.Nodes.Select((_, node) => probe.MeasureAsync(cluster.ProcessId(node))));
            var cpu = all.Sum(node => node.CpuAfter.TotalSeconds);
            var nodes = string.Join("; ", all.AsEnumerable());
            output.WriteLine($"{clock.Elapsed.TotalSeconds:0} s, {load.Visits} visits, {cpu:0} s of CPU, {state}: {nodes}");
            return all;
        }
    }

    private static async Task StartAsync(TestCluster cluster, TestTls tls)
    {
        await File.AppendAllLinesAsync(
            cluster.Nodes[ChurnLoad.SecureNode].ConfigFile,
            [
                $"akkaraft.etcd.cert-file = {HoconText.Quote(tls.FileOf("node3.pem"))}",
                $"akkaraft.etcd.key-file = {HoconText.Quote(tls.FileOf("node3.key"))}",
            ]);
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            cluster.StartNode(node);
        }

        await Task.WhenAll(Enumerable.Range(0, ChurnLoad.SecureNode).Select(cluster.WaitForEtcdAsync));
        await cluster.SetAsync("key", "value");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    private static IEnumerable<string> GrowthOf(string node, Footprint fresh, Footprint warm, Footprint last)
    {
        if (last.Actors > fresh.Actors)
        {
            yield return $"{node} had {fresh.Actors} actors, and has {last.Actors}";
        }

        if (last.Timers > warm.Timers + SpareTimers)
        {
            yield return $"{node} had {warm.Timers} timers, and has {last.Timers}";
        }

        if (last.HeapBytes > HeapTolerance * warm.HeapBytes)
        {
            yield return $"{node} had {warm.HeapBytes} bytes, and has {last.HeapBytes}";
        }
    }
}
