using System.Diagnostics;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Etcd;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Grpc.Core;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>The rule of docs/guide/tuning.md: a node needs 384 MiB, plus three times its state.</summary>
/// <remarks>These tests run alone. Next to another cluster under load, the puts of a flood can exceed etcd's request timeout.</remarks>
[Collection(nameof(MemoryTests))]
[CollectionDefinition(nameof(MemoryTests), DisableParallelization = true)]
[Trait("Lane", "nightly-large-tables")]
public sealed class MemoryTests
{
    private const long MiB = 1 << 20;
    private const long HistoryMiB = 32;
    private const int Callers = 16;

    /// <summary>The manifests and the guide promise this state for their limit.</summary>
    private const long ManifestStateMiB = 200;

    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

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

    [Theory]
    [InlineData(52, 32 * 1024)]
    [InlineData(ManifestStateMiB, 256 * 1024)]
    public async Task Nodes_stay_within_the_limit_under_writes_and_while_one_replaces_its_state(long stateMiB, int valueBytes)
    {
        var limit = LimitFor(stateMiB);
        var keys = (int)((stateMiB - HistoryMiB) * MiB / valueBytes);
        await using var cluster = TestCluster.Start(Within(limit));
        await WriteAsync(cluster, keys, valueBytes, totalMiB: 600);

        // This follower gets a snapshot while it still has its own state. Regression: it kept that state until the next one.
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var follower = (leader + 1) % 3;
        for (var snapshots = 0; snapshots < 2; snapshots++)
        {
            var lastIndex = (await cluster.Client.StatusAsync(cluster.Contacts[follower])).LastLogIndex;
            cluster.Pause(follower);
            await WriteAsync(cluster, keys, valueBytes, totalMiB: 600);
            var compactedIndex = (await cluster.Client.StatusAsync(cluster.Contacts[leader])).CompactedIndex;
            Assert.True(compactedIndex > lastIndex, "The follower can still catch up from the log.");
            cluster.Resume(follower);
            await WriteAsync(cluster, keys, valueBytes, totalMiB: 200);
            await ClusterChecks.AssertNodesAgreeAsync(cluster);
        }

        Assert.All(Enumerable.Range(0, 3), node => AssertPeakIsWithin(limit, cluster, node));
    }

    /// <summary>Regression: the etcd port read all of these requests at once, and the node ran out of memory.</summary>
    /// <remarks>Garbage may fill the heap here, so the peak says little. A node that exceeded its heap would fail calls, or stop.</remarks>
    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    public async Task A_flood_of_large_puts_at_the_etcd_port_is_rejected_before_it_exhausts_the_heap(int connections)
    {
        await using var cluster = TestCluster.Start(Within(LimitFor(stateMiB: 52)) with { WithEtcd = true });
        await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.WaitForEtcdAsync));
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var clients = Enumerable.Range(0, connections).Select(_ => new Stubs(cluster.EtcdUrls[leader])).ToList();
        var put = Stubs.PutOf("large", size: 1_000_000);
        var written = 0;
        var rejected = 0;

        await Task.WhenAll(Enumerable.Range(0, 500).Select(caller => CallAsync(clients[caller % connections])));

        clients.ForEach(client => client.Dispose());
        Assert.NotEqual(0, rejected);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);

        async Task CallAsync(Stubs client)
        {
            while (Volatile.Read(ref written) < 600)
            {
                try
                {
                    await client.Kv.PutAsync(put).ResponseAsync.WaitAsync(Stubs.CallTimeout);
                    Interlocked.Increment(ref written);
                }
                catch (RpcException failure) when (failure.Status.Detail == "etcdserver: too many requests")
                {
                    Interlocked.Increment(ref rejected);
                    await Task.Delay(Backoff);
                }
            }
        }
    }

    private static TestClusterOptions Within(long limit) => new() { Environment = MemoryLimit.EnvironmentOf(limit) };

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
