using System.Diagnostics;
using System.Text.Json.Serialization;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;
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
    IReadOnlyList<ApiPart> Parts, int Repeats, double SettleSeconds, double Seconds, int Rounds, int Keys, int MillionKeys);

/// <summary>The measurements on one cluster.</summary>
internal sealed class ApiRun(
    BenchmarkCluster cluster, LoadProcess load, ulong term, ApiPlan plan, Action<ApiSample> record, CancellationToken cancellation)
{
    private const int Clients = 64;
    private const int ValueBytes = 256;
    private const int IdleWatches = 10_000;
    private const int IdleStreams = 100;
    private const int WatchersOfOneKey = 1000;
    private static readonly int[] ClientCounts = [1, 64, 256];
    private static readonly LoadOrder Fill = new(Workload.Fill, 256, 0, 0);

    /// <summary>Starts all systems, and runs each step on them in turn. A machine's speed can halve within a minute.</summary>
    public static async Task RunAsync(
        IReadOnlyList<SystemUnderTest> systems, ClusterSettings settings, ApiPlan plan, Action<ApiSample> record,
        CancellationToken cancellation, params ApiRun[] started)
    {
        if (started.Length == systems.Count)
        {
            foreach (var step in StepsOf(plan))
            {
                foreach (var run in started)
                {
                    await step(run);
                }
            }

            return;
        }

        var keys = plan.Parts.Contains(ApiPart.Million) ? plan.MillionKeys : plan.Keys;
        await using var cluster = await BenchmarkCluster.StartAsync(systems[started.Length], settings, cancellation);
        using var load = await LoadProcess.StartAsync(cluster, keys, ValueBytes, cancellation);
        var next = new ApiRun(cluster, load, await cluster.TermAsync(cancellation), plan, record, cancellation);
        await RunAsync(systems, settings, plan, record, cancellation, [.. started, next]);
    }

    private static IEnumerable<Func<ApiRun, Task>> StepsOf(ApiPlan plan)
    {
        IEnumerable<Func<ApiRun, Task>> warmUp = plan.Parts.Contains(ApiPart.Million)
            ? []
            : [run => run.SettleAsync(Fill), run => run.SettleAsync(new(Workload.Sets, Clients, 0, plan.SettleSeconds))];
        return warmUp.Concat(plan.Parts.SelectMany(part => part switch
        {
            ApiPart.Puts => Throughput("puts/s", Workload.Sets, atLeast: 1.5),
            ApiPart.Ranges => Throughput("linearizable ranges/s", Workload.Gets, atLeast: 2),
            ApiPart.Idle => Rounds(run => run.IdleWatchesAsync()),
            ApiPart.Watchers => [.. Watchers(streams: WatchersOfOneKey), .. Watchers(streams: 1)],
            _ => [run => run.MemoryAsync()],
        }));

        IEnumerable<Func<ApiRun, Task>> Rounds(Func<ApiRun, Task> step) => Enumerable.Repeat(step, plan.Rounds);

        IEnumerable<Func<ApiRun, Task>> Throughput(string name, Workload workload, double atLeast) => ClientCounts.SelectMany(clients =>
            Rounds(run => run.MeasureAsync(new Figure($"{name}, clients: {clients}", atLeast), workload, clients))
                .Prepend(run => run.SettleAsync(new(workload, clients, 0, plan.SettleSeconds / 6))));

        IEnumerable<Func<ApiRun, Task>> Watchers(int streams) => Rounds(run => run.WatchersAsync(streams, plan.Seconds / 3))
            .Prepend(run => run.WatchersAsync(streams, plan.SettleSeconds / 3));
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

    private async Task MeasureAsync(Figure figure, Workload workload, int clients, double? warmUpSeconds = null) =>
        record(await LoadAsync(figure, new(workload, clients, warmUpSeconds ?? plan.Seconds / 3, plan.Seconds)));

    private async Task IdleWatchesAsync()
    {
        var url = (await cluster.LoadContactsAsync(cancellation))[0];
        var quiet = new Figure($"puts/s without watches, clients: {Clients}");
        var watched = new Figure($"puts/s with {IdleWatches:n0} idle watches", AtLeast: 0.95, Baseline: quiet.Name);

        // Half are keys and half are ranges. They lie between the written keys, so that no bounds check excludes them all.
        var idle = Enumerable.Range(0, IdleWatches).Select(i => new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8($"key-{2 * i:d8}/"),
            RangeEnd = ByteString.CopyFromUtf8(i % 2 == 0 ? "" : $"key-{2 * i:d8}0"),
        }).ToList();
        for (var turn = 0; turn < 4; turn++)
        {
            // The order without, with, with, without cancels a steady drift.
            var isWatched = turn is 1 or 2;
            using var watchers = new Watchers(url, cancellation);
            await (isWatched ? watchers.CreateAsync(idle, IdleStreams) : Task.CompletedTask);

            // The first collections after creating the watches have to copy them. That is a cost of creating them, not of keeping them.
            await MeasureAsync(isWatched ? watched : quiet, Workload.Sets, Clients, warmUpSeconds: 2 * plan.Seconds);
            watchers.ThrowIfFailed();
        }
    }

    /// <summary>The time from sending a put until the last watcher has its event.</summary>
    private async Task WatchersAsync(int streams, double warmUpSeconds)
    {
        var (url, key) = ((await cluster.LoadContactsAsync(cancellation))[0], $"watched-{streams}");
        await using var writer = new GrpcStore(url);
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
                await writer.SetAsync(key, new byte[ValueBytes], cancellation);
                milliseconds.Add(Stopwatch.GetElapsedTime(sent, await seen).TotalMilliseconds);
            }

            return milliseconds;
        }
    }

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
