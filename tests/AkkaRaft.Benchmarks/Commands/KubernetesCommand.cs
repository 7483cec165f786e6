using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>One kube-apiserver on one new cluster.</summary>
/// <param name="System">The system's label.</param>
/// <param name="CreatesPerSecond">Config maps of 1 kB, from 16 callers.</param>
/// <param name="PauseMilliseconds">The longest time without an acknowledged create, around <c>kill -9</c> of the leader.</param>
internal sealed record KubernetesRound(string System, double CreatesPerSecond, double PauseMilliseconds);

/// <summary>All figures of <c>kubernetes</c>.</summary>
internal sealed record KubernetesReport(MachineFacts Machine, IReadOnlyList<KubernetesRound> Rounds);

/// <summary><c>kubernetes</c>: what the clients of kube-apiserver see of its store.</summary>
internal static class KubernetesCommand
{
    private const string Name = "kubernetes";
    private const int Callers = 16;

    /// <summary>Few enough that the machine is not busy, like the controllers of a cluster.</summary>
    private const int SteadyCallers = 4;

    private static readonly string Text = new('x', 1000);
    private static readonly TimeSpan SteadyInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Longer than the 7 seconds after which etcd gives up on a request.</summary>
    private static readonly TimeSpan AfterKill = TimeSpan.FromSeconds(10);

    public static Command Create()
    {
        var rounds = Measures.Number("--rounds", "How often each system is measured, each time with a new cluster.", 3, 1);
        var seconds = Measures.Number("--seconds", "How long the creates are measured.", 10, 1);

        // Three nodes on two cores spend half a minute of their first load in the JIT compiler.
        var warmUp = Measures.Number("--warm-up", "How many seconds each system has the same load beforehand.", 40, 1);
        var command = new Command(Name, "Creates objects through kube-apiserver, and kills the store's leader.")
        {
            rounds, seconds, warmUp,
        };
        var options = new SystemOptions().AddTo(command);
        command.SetAction((parsed, cancellation) => RunAsync(
            [.. options.Systems(parsed).Select(system => system with { ServesEtcd = true, Client = SystemKind.Etcd })],
            options.Settings(parsed) with
            {
                AllEtcdEndpoints = true,
                Hocon = File.ReadAllText(Path.Combine(Repository.Root, "hocon", "kubernetes.conf")),
            },
            parsed.GetValue(rounds),
            new LoadTimes(TimeSpan.FromSeconds(parsed.GetValue(warmUp)), TimeSpan.FromSeconds(parsed.GetValue(seconds))),
            options.Output(parsed),
            cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        IReadOnlyList<SystemUnderTest> systems, ClusterSettings settings, int rounds, LoadTimes time, ReportFolder output,
        CancellationToken cancellation)
    {
        List<KubernetesRound> all = [];
        for (var round = 0; round < rounds; round++)
        {
            foreach (var system in round % 2 == 0 ? systems : systems.Reverse())
            {
                all.Add(await MeasureAsync(system, settings, time, cancellation));
                Console.WriteLine(
                    $"{system.Label,-10} {all[^1].CreatesPerSecond,6:0} creates/s, a pause of {all[^1].PauseMilliseconds:0} ms");
            }
        }

        var medians = all.GroupBy(round => round.System).Select(MedianOf).ToList();
        var last = medians[^1];
        Layout.Print(
            "kube-apiserver: medians of the rounds",
            ["system", "creates/s", $"x {last.System}", "pause ms", $"x {last.System}"],
            medians.Select(line => (IReadOnlyList<string>)
            [
                line.System, Layout.Round(line.CreatesPerSecond), Layout.Fine(line.CreatesPerSecond / last.CreatesPerSecond),
                Layout.Round(line.PauseMilliseconds), Layout.Fine(line.PauseMilliseconds / last.PauseMilliseconds),
            ]));
        Console.WriteLine($"Written to {output.Write(Name, new KubernetesReport(MachineFacts.Of(systems), all))}");
        return 0;
    }

    private static KubernetesRound MedianOf(IGrouping<string, KubernetesRound> rounds) => new(
        rounds.Key,
        Statistics.Median(rounds.Select(round => round.CreatesPerSecond)),
        Statistics.Median(rounds.Select(round => round.PauseMilliseconds)));

    private static async Task<KubernetesRound> MeasureAsync(
        SystemUnderTest system, ClusterSettings settings, LoadTimes time, CancellationToken cancellation)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        using var server = await StartServerAsync(await cluster.LoadContactsAsync(cancellation));
        var maps = await server.CreateNamespaceAsync("benchmark");
        await CreateAsync(server, maps, Callers, TimeSpan.Zero, Task.Delay(time.WarmUp, cancellation));
        var created = await CreateAsync(server, maps, Callers, TimeSpan.Zero, Task.Delay(time.Measured, cancellation));

        var leader = await cluster.LeaderAsync(cancellation);
        var steady = await CreateAsync(server, maps, SteadyCallers, SteadyInterval, KillAsync());
        var pause = steady.Zip(steady.Skip(1), (earlier, later) => later - earlier).Max();
        return new KubernetesRound(system.Label, created.Count / created[^1].TotalSeconds, pause.TotalMilliseconds);

        async Task KillAsync()
        {
            await Task.Delay(TimeSpan.FromSeconds(2), cancellation);
            await cluster.KillAsync(leader);
            await Task.Delay(AfterKill, cancellation);
        }
    }

    private static async Task<KubeApiServer> StartServerAsync(IEnumerable<string> urls)
    {
        try
        {
            return await KubeApiServer.StartAsync(urls);
        }
        catch (System.ComponentModel.Win32Exception missing)
        {
            throw new BenchmarkException("kube-apiserver is not on the PATH. conda-forge has it as kubernetes-server.", missing);
        }
    }

    /// <summary>Returns when each create was acknowledged, in order, followed by the time at which the last caller ended.</summary>
    private static async Task<List<TimeSpan>> CreateAsync(KubeApiServer server, string maps, int callers, TimeSpan interval, Task end)
    {
        var clock = Stopwatch.StartNew();
        var times = await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            List<TimeSpan> acknowledged = [];
            while (!end.IsCompleted)
            {
                var map = new { metadata = new { name = $"{Guid.NewGuid():n}" }, data = new { text = Text } };
                if ((await server.TryAsync(HttpMethod.Post, maps, map)).Status == System.Net.HttpStatusCode.Created)
                {
                    acknowledged.Add(clock.Elapsed);
                }

                await Task.Delay(interval);
            }

            return acknowledged;
        }));
        await end;
        return [.. times.SelectMany(each => each).Order(), clock.Elapsed];
    }

    private sealed record LoadTimes(TimeSpan WarmUp, TimeSpan Measured);
}
