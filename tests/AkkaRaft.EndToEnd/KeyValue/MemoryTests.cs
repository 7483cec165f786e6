using System.Diagnostics;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>The rule of docs/guide/tuning.md: a node needs 384 MiB, plus three times its state.</summary>
[Trait("Lane", "nightly-large-tables")]
public sealed class MemoryTests
{
    private const long MiB = 1 << 20;
    private const long HistoryMiB = 32;
    private const int Callers = 16;

    /// <summary>The manifests and the guide promise this state for their limit.</summary>
    private const long ManifestStateMiB = 200;

    [Theory]
    [InlineData("deploy/kubernetes.yaml")]
    [InlineData("deploy/own-host/kubernetes.yaml")]
    public void A_manifest_has_the_memory_for_the_state_that_it_names(string file)
    {
        var manifest = File.ReadAllText(Path.Combine(Checkout.Root, file));

        var limitGiB = int.Parse(Regex.Match(manifest, @"limits: \{ memory: (\d+)Gi \}").Groups[1].Value);

        Assert.Contains($"a state of {ManifestStateMiB} MiB", manifest);
        Assert.InRange(LimitFor(ManifestStateMiB), 0, limitGiB * 1024 * MiB);
    }

    /// <summary>
    /// The nodes get the limits that .NET derives from a container's. No kernel enforces them, so the test checks the peak.
    /// </summary>
    [Theory]
    [InlineData(52, 32 * 1024)]
    [InlineData(ManifestStateMiB, 256 * 1024)]
    public async Task Nodes_stay_within_the_limit_under_writes_and_while_one_replaces_its_state(long stateMiB, int valueBytes)
    {
        var limit = LimitFor(stateMiB);
        var keys = (int)((stateMiB - HistoryMiB) * MiB / valueBytes);
        await using var cluster = TestCluster.Start(new TestClusterOptions
        {
            Environment = new Dictionary<string, string>
            {
                ["DOTNET_GCTotalPhysicalMemory"] = $"{limit:x}",
                ["DOTNET_GCHeapHardLimit"] = $"{limit * 3 / 4:x}",
            },
        });
        await WriteAsync(cluster, keys, valueBytes, totalMiB: 600);

        // This follower gets a snapshot while it still has its own state.
        var follower = (await ClusterChecks.LeaderAsync(cluster) + 1) % 3;
        AssertPeakIsWithin(limit, cluster, follower);
        await cluster.KillAsync(follower);
        await WriteAsync(cluster, keys, valueBytes, totalMiB: 300);
        cluster.StartNode(follower);
        await WriteAsync(cluster, keys, valueBytes, totalMiB: 600);

        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        Assert.All(Enumerable.Range(0, 3), node => AssertPeakIsWithin(limit, cluster, node));
    }

    private static long LimitFor(long stateMiB) => (384 + (3 * stateMiB)) * MiB;

    private static Task WriteAsync(TestCluster cluster, int keys, int valueBytes, long totalMiB)
    {
        var writes = (int)(totalMiB * MiB / valueBytes);
        return Parallel.ForAsync(0, writes, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (write, cancellation) =>
        {
            // Real values differ in size, so the memory of one rarely fits the next.
            var value = new byte[valueBytes - Random.Shared.Next(valueBytes / 16)];
            await cluster.Session.KeyValue.SetAsync($"key-{write % keys}", value, cancellationToken: cancellation);
        });
    }

    private static void AssertPeakIsWithin(long limit, TestCluster cluster, int node)
    {
        using var process = Process.GetProcessById(cluster.ProcessId(node));
        var peak = process.PeakWorkingSet64;
        Assert.True(peak <= limit, $"{cluster.Nodes[node].Name} has used {peak / MiB} MiB, and may use {limit / MiB} MiB.");
    }
}
