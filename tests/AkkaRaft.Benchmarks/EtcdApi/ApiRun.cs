using System.Diagnostics;
using System.Text.Json.Serialization;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Benchmarks.Targets;
using Etcdserverpb;
using Google.Protobuf;

namespace AkkaRaft.Benchmarks.EtcdApi;

[JsonConverter(typeof(JsonStringEnumConverter<ApiPart>))]
internal enum ApiPart
{
    Puts,
    Ranges,
    Idle,
    Watchers,
    Million,
}

/// <summary>What <c>etcd-api</c> measures. Its options describe the values.</summary>
internal sealed record ApiPlan(
    IReadOnlyList<ApiPart> Parts, int Repeats, double SettleSeconds, double Seconds, int Pairs, int Keys, int MillionKeys);

/// <summary>The measurements on one cluster.</summary>
internal sealed class ApiRun(
    BenchmarkCluster cluster, LoadProcess load, ulong term, ApiPlan plan, Action<ApiSample> record, CancellationToken cancellation)
{
    private const int Clients = 64;
    private const int IdleWatches = 10_000;
    private const int IdleStreams = 100;
    private const int WatchersOfOneKey = 1000;
    private static readonly int[] ClientCounts = [1, 64, 256];
    private static readonly LoadOrder Fill = new(Workload.Fill, 256, 0, 0);

    public static async Task RunAsync(
        SystemUnderTest system, ClusterSettings settings, ApiPlan plan, Action<ApiSample> record, CancellationToken cancellation)
    {
        var isMillion = plan.Parts.Contains(ApiPart.Million);
        var keys = isMillion ? plan.MillionKeys : plan.Keys;
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using var load = await LoadProcess.StartAsync(cluster, keys, TargetsPlan.ValueBytes, cancellation);
        var run = new ApiRun(cluster, load, await cluster.TermAsync(cancellation), plan, record, cancellation);
        await (isMillion ? run.MemoryAsync() : run.SpeedAsync());
    }

    private async Task MemoryAsync()
    {
        var fill = await LoadAsync(new Figure($"{plan.MillionKeys:n0} keys: puts/s"), Fill);
        record(fill);
        await cluster.WaitUntilAppliedAsync(cancellation);
        record(fill with
        {
            Figure = new Figure($"{plan.MillionKeys:n0} keys: MB of the largest node", AtMost: 1),
            Value = cluster.ProcessIds.Max(node => ProcessFigures.Of(node).ResidentBytes) / 1e6,
        });
    }

    private async Task SpeedAsync()
    {
        await SettleAsync(Fill);
        await SettleAsync(new LoadOrder(Workload.Sets, Clients, 0, plan.SettleSeconds));
        if (plan.Parts.Contains(ApiPart.Puts))
        {
            await ThroughputAsync("puts/s", Workload.Sets, atLeast: 1.5);
        }

        if (plan.Parts.Contains(ApiPart.Ranges))
        {
            await SettleAsync(new LoadOrder(Workload.Gets, Clients, 0, plan.SettleSeconds / 3));
            await ThroughputAsync("linearizable ranges/s", Workload.Gets, atLeast: 2);
        }

        var url = (await cluster.LoadContactsAsync(cancellation))[0];
        if (plan.Parts.Contains(ApiPart.Watchers))
        {
            await WatchersAsync(url, streams: WatchersOfOneKey, plan.SettleSeconds / 3);
            await WatchersAsync(url, streams: 1, plan.Seconds / 3);
        }

        if (plan.Parts.Contains(ApiPart.Idle))
        {
            await IdleWatchesAsync(url);
        }
    }

    private async Task ThroughputAsync(string name, Workload workload, double atLeast)
    {
        foreach (var clients in ClientCounts)
        {
            record(await LoadAsync(new Figure($"{name}, clients: {clients}", atLeast), Timed(workload, clients)));
        }
    }

    private async Task IdleWatchesAsync(string url)
    {
        var quiet = new Figure($"puts/s without watches, clients: {Clients}");
        var watched = new Figure($"puts/s with {IdleWatches:n0} idle watches", AtLeast: 0.95, Baseline: quiet.Name);

        // Half are keys and half are ranges. They lie between the written keys, so that no bounds check excludes them all.
        var idle = Enumerable.Range(0, IdleWatches).Select(i => new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8($"key-{2 * i:d8}/"), RangeEnd = ByteString.CopyFromUtf8(i % 2 == 0 ? "" : $"key-{2 * i:d8}0"),
        }).ToList();
        for (var turn = 0; turn < 2 * plan.Pairs; turn++)
        {
            // The order without, with, with, without cancels a steady drift.
            var isWatched = turn % 4 is 1 or 2;
            using var watchers = new Watchers(url, cancellation);
            await (isWatched ? watchers.CreateAsync(idle, IdleStreams) : Task.CompletedTask);
            record(await LoadAsync(isWatched ? watched : quiet, Timed(Workload.Sets, Clients)));
            watchers.ThrowIfFailed();
        }
    }

    /// <summary>The time from sending a put until the last watcher has its event.</summary>
    private async Task WatchersAsync(string url, int streams, double warmUpSeconds)
    {
        var key = $"watched-{streams}";
        await using var writer = new EtcdStore([url]);
        using var watchers = new Watchers(url, cancellation);
        var request = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(key) };
        await watchers.CreateAsync([.. Enumerable.Repeat(request, WatchersOfOneKey)], streams);
        await PutAsync(warmUpSeconds);
        var observation = new Observation(cluster, Environment.ProcessId);
        observation.Begin();
        var times = await PutAsync(plan.Seconds);
        observation.End();
        record(new ApiSample(
            new Figure($"ms until {WatchersOfOneKey:n0} watchers see a put, streams: {streams}", AtMost: 1), cluster.System.Label,
            Statistics.Median(times), Statistics.Percentile(times, 0.99), times.Count, observation.Usage(), await ElectionAsync()));

        async Task<List<double>> PutAsync(double seconds)
        {
            var (milliseconds, clock) = (new List<double>(), Stopwatch.StartNew());
            while (clock.Elapsed.TotalSeconds < seconds)
            {
                var (seen, sent) = (watchers.ExpectAsync(WatchersOfOneKey), Stopwatch.GetTimestamp());
                await writer.SetAsync(key, new byte[TargetsPlan.ValueBytes], cancellation);
                milliseconds.Add(Stopwatch.GetElapsedTime(sent, await seen).TotalMilliseconds);
            }

            return milliseconds;
        }
    }

    private LoadOrder Timed(Workload workload, int clients) => new(workload, clients, plan.Seconds / 3, plan.Seconds);

    private async Task SettleAsync(LoadOrder order)
    {
        if (await LoadAsync(new Figure("settling"), order) is { Failure: not null } failed)
        {
            record(failed);
        }
    }

    private async Task<ApiSample> LoadAsync(Figure figure, LoadOrder order)
    {
        var observation = new Observation(cluster, load.Id);
        var result = await load.RunAsync(order, observation.Begin, observation.End, cancellation);
        var failure = result.FirstErrors is [var first, ..] ? $"{result.Errors} errors: {first}" : await ElectionAsync();
        return new ApiSample(
            figure, cluster.System.Label, result.Throughput, result.Latency.P99, result.Operations, observation.Usage(), failure);
    }

    private async Task<string?> ElectionAsync() =>
        await cluster.TermAsync(cancellation) == term ? null : "after an election, the load may no longer go to the leader";
}
