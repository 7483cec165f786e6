using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>Three nodes with the heap of a 540 MiB container. Each test ends with the same leader, and with a write.</summary>
public abstract class SmallHeapTests(ITestOutputHelper output) : IAsyncLifetime
{
    protected const int Megabyte = 1_000_000;

    protected static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    protected static readonly Dictionary<string, string> Limits = MemoryLimit.EnvironmentOf(MemoryLimit.SmallContainer);

    private readonly List<HttpClient> _connections = [];
    private int _leader;
    private Term _term;

    protected ITestOutputHelper Output => output;

    private protected TestCluster Cluster { get; } = TestCluster.Start(new TestClusterOptions { WithEtcd = true, Environment = Limits });

    protected KeyValueClient Store => Cluster.Session.KeyValue;

    protected string Url => Cluster.EtcdUrls[_leader];

    public async Task InitializeAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(Cluster.WaitForEtcdAsync));
        _leader = await ClusterChecks.LeaderAsync(Cluster);
        _term = (await Cluster.Client.StatusAsync(Cluster.Contacts[_leader])).Term;
    }

    public async Task DisposeAsync()
    {
        _connections.ForEach(connection => connection.Dispose());
        await Cluster.DisposeAsync();
    }

    protected List<HttpClient> Connect(int count)
    {
        var connections = Enumerable.Range(0, count).Select(_ => new HttpClient { Timeout = Patience }).ToList();
        _connections.AddRange(connections);
        return connections;
    }

    protected Task FillAsync(int keys, int valueBytes) => Parallel.ForAsync(
        0, keys, new ParallelOptions { MaxDegreeOfParallelism = valueBytes > 10_000 ? 4 : 256 },
        async (number, cancellation) => await Store.SetAsync($"key{number}", new byte[valueBytes], cancellationToken: cancellation));

    /// <summary>Another client writes until the readers are done. Each write must succeed within the default timeout.</summary>
    protected async Task<T> WhileWritingAsync<T>(Task<T> readers)
    {
        await using var writer = Cluster.StartSession(TimeSpan.FromSeconds(5));
        var watch = Stopwatch.StartNew();
        var writes = 0;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!readers.IsCompleted && watch.Elapsed < Patience && await pace.WaitForNextTickAsync())
        {
            await writer.KeyValue.SetAsync("other", $"{writes++}");
        }

        output.WriteLine($"{writes} other writes in {watch.Elapsed.TotalSeconds:0.0} s");
        return await readers.WaitAsync(TimeSpan.Zero);
    }

    protected async Task AssertSomeAnsweredAsync(bool[] outcomes)
    {
        output.WriteLine($"{outcomes.Count(isAnswered => isAnswered)} of {outcomes.Length} were answered");
        Assert.Contains(true, outcomes);
        await AssertUnharmedAsync();
    }

    protected async Task AssertUnharmedAsync()
    {
        await Store.SetAsync("last", "write");
        var status = await Cluster.Client.StatusAsync(Cluster.Contacts[_leader]);
        Assert.Equal((RaftRole.Leader, _term), (status.Role, status.Term));
        foreach (var node in Enumerable.Range(0, 3))
        {
            using var process = Process.GetProcessById(Cluster.ProcessId(node));
            output.WriteLine($"{Cluster.Nodes[node].Name} has used {process.PeakWorkingSet64 >> 20} MiB");
            Assert.InRange(process.PeakWorkingSet64, 0, MemoryLimit.SmallContainer);
            Assert.DoesNotContain("OutOfMemory", Cluster.LastLines(node));
        }
    }
}
