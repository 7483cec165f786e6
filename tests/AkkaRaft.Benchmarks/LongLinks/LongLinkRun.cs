using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Testing.Machines;

namespace AkkaRaft.Benchmarks.LongLinks;

internal sealed record LinkFigure(string Measure, string System, double Value);

/// <summary>
/// The measurements of <c>long-links</c>. Each has a new cluster, whose connections have never seen a shorter round trip.
/// </summary>
internal sealed class LongLinkRun(
    MachineNetwork network, TestMachine client, ClusterSettings settings, TimeSpan roundTrip, CancellationToken cancellation)
{
    private const int ValueBytes = 20_000;
    private const int Values = 5000;
    private const int Callers = 128;
    private const int Failovers = 10;
    private const double Megabyte = 1e6;

    /// <summary>Both systems keep 5,000 entries before a snapshot, so a follower that has missed this many needs the snapshot.</summary>
    private const int SmallWrites = 7000;

    private static readonly TimeSpan LargeValuesTime = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(20);

    public List<LinkFigure> Figures { get; } = [];

    private IReadOnlyList<TestMachine> Nodes => settings.Machines!;

    /// <summary>Measures one plain TCP stream of the state's size, which bounds all transfers.</summary>
    public async Task MeasureStreamAsync()
    {
        network.SetRoundTrip(roundTrip);
        using var listener = new TcpListener(IPAddress.Parse(client.Ipv4), 9000);
        listener.Start();
        var sending = Nodes[0].RunAsync($"head -c {Values * ValueBytes} /dev/zero >/dev/tcp/{client.Ipv4}/9000");
        using var accepted = await listener.AcceptTcpClientAsync(cancellation);
        Add("One stream, MB/s", "TCP", await RateIntoAsync(client, accepted.GetStream().CopyToAsync(Stream.Null, cancellation)));
        await sending;
    }

    public Task MeasureAsync(string part, SystemUnderTest system) => (part, system.Kind) switch
    {
        ("transfers", _) => MeasureTransfersAsync(system),
        ("disk", SystemKind.AkkaRaft) => MeasureStateOnDiskAsync(system),
        ("writes", _) => MeasureWritesAsync(system),
        ("failover", _) => MeasureFailoversAsync(system),
        ("narrow", SystemKind.AkkaRaft) => MeasureNarrowLinkAsync(system),
        ("large", _) => MeasureLargeValuesAsync(system),
        _ => Task.CompletedTask,
    };

    private static async Task<LoadResult> LoadAsync(IStoreClient store, KeySpace keys, LoadOrder order)
    {
        var result = await new ClosedLoop(store, keys, order).RunAsync(_ => { });
        return result.Errors == 0 ? result : throw new BenchmarkException($"{result.Errors} writes have failed: {result.FirstErrors[0]}");
    }

    private async Task MeasureTransfersAsync(SystemUnderTest system)
    {
        await using var cluster = BenchmarkCluster.Create(system, settings with { SnapshotEntries = 1000 });
        await LeaveLastNodeBehindAsync(cluster, Values);
        Add("A snapshot transfer, MB/s", system.Label, await CatchUpAsync(cluster));

        // The second figure includes the start of the command, and its check of the file.
        var file = Path.Combine(cluster.Folder, "backup");
        var watch = Stopwatch.StartNew();
        Add("A backup, only its transfer, MB/s", system.Label, await RateIntoAsync(client, client.RunAsync(cluster.BackupCommand(file))));
        Add("A backup, MB/s", system.Label, new FileInfo(file).Length / Megabyte / watch.Elapsed.TotalSeconds);
    }

    private async Task MeasureStateOnDiskAsync(SystemUnderTest system)
    {
        await using var cluster = new RowsCluster(system, settings);
        await LeaveLastNodeBehindAsync(cluster, Values);
        Add("A snapshot transfer, MB/s", "a host with state on disk", await CatchUpAsync(cluster));
    }

    private async Task MeasureWritesAsync(SystemUnderTest system)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using var store = StoreClient.Open(system.Kind, await cluster.LoadContactsAsync(cancellation), cluster.Certificates);
        var order = new LoadOrder(Workload.Sets, Callers, WarmUpSeconds: 5, Seconds: 15);
        var result = await LoadAsync(store, new KeySpace(1000, ValueBytes), order);
        Add($"{Callers} callers with 20 kB, MB/s", system.Label, result.Throughput * ValueBytes / Megabyte);
    }

    private async Task MeasureFailoversAsync(SystemUnderTest system)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using var store = await cluster.ConnectAsync();
        await using var writes = new SteadyRequests(WriteInterval, token => store.SetAsync("key", [1], token));
        List<double> seconds = [];
        var splits = 0;
        while (seconds.Count < Failovers)
        {
            await cluster.WaitUntilAppliedAsync(cancellation);
            await Task.Delay(Random.Shared.Next(1000, 2000), cancellation);
            var leader = await cluster.LeaderAsync(cancellation);
            var term = await cluster.TermAsync(cancellation);
            Nodes[leader].IsCut = true;
            seconds.Add((await writes.FirstSuccessAsync(Stopwatch.GetTimestamp(), cancellation)).TotalSeconds);
            var survivor = await cluster.StateAsync((leader + 1) % Nodes.Count, cancellation);
            splits += survivor.Term > term + 1 ? 1 : 0;
            Nodes[leader].IsCut = false;
        }

        Add("Until the next write after the leader vanishes, worst of ten, s", system.Label, seconds.Max());
        Add("The same, median, s", system.Label, Statistics.Median(seconds));
        Add("Failovers with more than one election", system.Label, splits);
    }

    private async Task MeasureNarrowLinkAsync(SystemUnderTest system)
    {
        await using var cluster = BenchmarkCluster.Create(system, settings with { SnapshotEntries = 3000 });
        await LeaveLastNodeBehindAsync(cluster, Values / 2);
        var leader = Nodes[await cluster.LeaderAsync(cancellation)];
        var term = await cluster.TermAsync(cancellation);
        await using var store = await cluster.ConnectAsync();
        await using var writes = new SteadyRequests(WriteInterval, token => store.SetAsync("key", new byte[256], token));
        leader.MegabitsPerSecond = 20;
        Add("At 20 Mbit/s: a snapshot transfer under writes, MB/s", system.Label, await CatchUpAsync(cluster));
        Add("At 20 Mbit/s: elections", system.Label, await cluster.TermAsync(cancellation) - term);
        Add("At 20 Mbit/s: failed writes", system.Label, writes.Failed);
        leader.MegabitsPerSecond = double.PositiveInfinity;
    }

    private async Task MeasureLargeValuesAsync(SystemUnderTest system)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using var store = StoreClient.Open(system.Kind, await cluster.LoadContactsAsync(cancellation), cluster.Certificates);
        await store.SetAsync("key", [1], cancellation);
        foreach (var (megabits, valueBytes, callers) in new[] { (10, 1_000_000, 1), (10, 1_000_000, 4), (40, 1_500_000, 1) })
        {
            var term = await cluster.TermAsync(cancellation);
            LimitUplinks(megabits);
            var rate = await PutsPerSecondAsync(store, valueBytes, callers);
            LimitUplinks(double.PositiveInfinity);
            await cluster.WaitUntilAppliedAsync(cancellation);
            var measure = $"{valueBytes / Megabyte} MB at {megabits} Mbit/s, {callers} at once";
            Add($"{measure}: puts/s", system.Label, rate);
            Add($"{measure}: elections", system.Label, await cluster.TermAsync(cancellation) - term);
        }
    }

    private void LimitUplinks(double megabitsPerSecond)
    {
        foreach (var node in Nodes)
        {
            node.MegabitsPerSecond = megabitsPerSecond;
        }
    }

    /// <summary>Only a few puts fit into the time, so those that have begun are measured to their end.</summary>
    private async Task<double> PutsPerSecondAsync(IStoreClient store, int valueBytes, int callers)
    {
        var value = RandomNumberGenerator.GetBytes(valueBytes);
        var watch = Stopwatch.StartNew();
        var puts = await Task.WhenAll(Enumerable.Range(0, callers).Select(PutAsync));
        return puts.Sum() / watch.Elapsed.TotalSeconds;

        async Task<int> PutAsync(int caller)
        {
            var succeeded = 0;
            while (watch.Elapsed < LargeValuesTime)
            {
                try
                {
                    await store.SetAsync($"key{caller}", value, cancellation);
                    succeeded++;
                }
                catch (Exception cause) when (StoreFailures.IsFailure(cause) && !cancellation.IsCancellationRequested)
                {
                    Console.WriteLine($"A put has failed: {cause.Message}");
                }
            }

            return succeeded;
        }
    }

    /// <summary>Starts a cluster, kills its last node, and writes so much that this node will need a snapshot.</summary>
    private async Task LeaveLastNodeBehindAsync(BenchmarkCluster cluster, int values)
    {
        cluster.StartNodes();
        await cluster.FormAsync();
        await cluster.WaitUntilAppliedAsync(cancellation);
        await cluster.KillAsync(Nodes.Count - 1);
        await cluster.LeaderAsync(cancellation);
        await using var store = await cluster.ConnectAsync();
        await LoadAsync(store, new KeySpace(values, ValueBytes), new LoadOrder(Workload.Fill, 2 * Callers, 0, 0));
        await LoadAsync(store, new KeySpace(1, KeySpace.LeastValueBytes), new LoadOrder(Workload.Sets, 4 * Callers, 0, 0, SmallWrites));
    }

    private Task<double> CatchUpAsync(BenchmarkCluster cluster)
    {
        cluster.StartNode(Nodes.Count - 1);
        return RateIntoAsync(Nodes[^1], cluster.WaitUntilAppliedAsync(cancellation));
    }

    /// <summary>
    /// Measures a transfer on the wire, in the same way for all systems. The first 0.1 % and the last 2 % of the bytes are left out. They
    /// are the handshakes and heartbeats while the node starts and restores its state.
    /// </summary>
    private async Task<double> RateIntoAsync(TestMachine machine, Task transfer)
    {
        var before = machine.ReceivedBytes;
        var watch = Stopwatch.StartNew();
        List<(double Seconds, long Bytes)> samples = [];
        while (!transfer.IsCompleted)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), cancellation);
            samples.Add((watch.Elapsed.TotalSeconds, machine.ReceivedBytes - before));
        }

        await transfer;
        var total = samples[^1].Bytes;
        var first = samples.Find(sample => sample.Bytes >= total * 0.001);
        var last = samples.Find(sample => sample.Bytes >= total * 0.98);
        Console.WriteLine($"{total / Megabyte:0.0} MB from {first.Seconds:0.0} to {last.Seconds:0.0} s of {samples[^1].Seconds:0.0} s");
        return (last.Bytes - first.Bytes) / Megabyte / (last.Seconds - first.Seconds);
    }

    private void Add(string measure, string system, double value)
    {
        Figures.Add(new LinkFigure(measure, system, value));
        Console.WriteLine($"{system}: {measure}: {Layout.Fine(value)}");
    }
}
