using System.Diagnostics;
using AkkaRaft.Benchmarks.Callers;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Benchmarks.Machine;
using static AkkaRaft.Benchmarks.Targets.TargetsPlan;

namespace AkkaRaft.Benchmarks.Targets;

/// <summary>One repeat of all selected parts. Only one cluster runs at a time.</summary>
internal sealed class TargetsRepeat(
    TargetsPlan plan, ClusterSettings settings, int repeat, Action<Measurement> record, CancellationToken cancellation)
{
    private const int Retries = 2;
    private const int FillClients = 256;
    private const int SettleClients = 64;
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(50);

    public async Task RunAsync(IReadOnlyList<SystemUnderTest> systems)
    {
        var standard = systems.Single(system => system.Label == Default);
        foreach (var system in InOrder(systems).Where(system => plan.Has(Part.Sets) || Idles(system) || Soaks(system)))
        {
            await SetsIdleAndSoakAsync(system);
        }

        foreach (var library in InOrder(plan.Has(Part.Callers) ? Enum.GetValues<Library>() : []))
        {
            await CallersAsync(library, standard);
        }

        foreach (var system in InOrder(systems).Where(system => plan.Has(Part.Million) && system.Label != RaftLog))
        {
            await MillionAsync(system);
        }

        if (plan.Has(Part.Budget))
        {
            await BudgetAsync(standard);
        }
    }

    private IEnumerable<T> InOrder<T>(IEnumerable<T> systems) => repeat % 2 == 1 ? systems : systems.Reverse();

    private bool Idles(SystemUnderTest system) => plan.Has(Part.Idle) && system.Label != RaftLog;

    private bool Soaks(SystemUnderTest system) => plan.Has(Part.Soak) && system.Label == Default;

    private async Task SetsIdleAndSoakAsync(SystemUnderTest system)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using (var load = await LoadProcess.StartAsync(cluster, plan.Keys, ValueBytes, cancellation))
        {
            await SettleAsync(Part.Sets, Subject.Of(cluster, load));
            await CellsAsync(Part.Sets, Subject.Of(cluster, load), plan.Has(Part.Sets) ? ClientCounts : []);
        }

        // No client is connected now. The soak comes later, so that both systems have the same history.
        if (Idles(system))
        {
            await RetryIfBusyAsync(() => IdleAsync(cluster));
        }

        if (Soaks(system))
        {
            await using var load = await LoadProcess.StartAsync(cluster, plan.Keys, ValueBytes, cancellation);
            var subject = Subject.Of(cluster, load);
            await SettleAsync(Part.Soak, subject);
            record(await LoadAsync(Part.Soak, subject, new LoadOrder(Workload.Sets, SoakClients, plan.WarmUpSeconds, plan.SoakSeconds)));
        }
    }

    private async Task<Measurement> IdleAsync(BenchmarkCluster cluster)
    {
        var term = await cluster.TermAsync(cancellation);
        await Task.Delay(TimeSpan.FromSeconds(plan.RestSeconds), cancellation);
        var observation = new Observation(cluster, loadProcess: null);
        observation.Begin();
        await Task.Delay(TimeSpan.FromSeconds(plan.IdleSeconds), cancellation);
        observation.End();
        var elections = (long)(await cluster.TermAsync(cancellation) - term);
        return new Measurement(new Cell(Part.Idle, cluster.System.Label, 0), repeat, observation.Usage(), elections);
    }

    private async Task CallersAsync(Library library, SystemUnderTest standard)
    {
        await using var cluster = new HostedCluster(standard, settings, plan.DotNextMemory);
        var leader = await cluster.StartAsync(library, plan.Keys, ValueBytes, cancellation);
        var subject = new Subject(library == Library.DotNext ? DotNextLabel : Default, cluster.ProcessIds, leader, cluster.TermAsync);
        await SettleAsync(Part.Callers, subject);
        await CellsAsync(Part.Callers, subject, CallerCounts);
    }

    private async Task MillionAsync(SystemUnderTest system)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings, cancellation);
        await using (var load = await LoadProcess.StartAsync(cluster, plan.MillionKeys, ValueBytes, cancellation))
        {
            record(await LoadAsync(Part.Million, Subject.Of(cluster, load), new LoadOrder(Workload.Fill, MillionClients, 0, 0)));
        }

        await Task.WhenAll(Enumerable.Range(0, ClusterSettings.Nodes).Select(cluster.KillAsync));
        await using var client = await cluster.ConnectAsync();
        var started = Stopwatch.GetTimestamp();
        cluster.StartNodes();
        var observation = new Observation(cluster, loadProcess: null);
        observation.Begin();
        await using var writes = new SteadyRequests(WriteInterval, token => client.SetAsync("restarted", new byte[ValueBytes], token));
        var first = writes.FirstSuccessAsync(started, cancellation);
        await cluster.WaitAsync($"a first write to {system.Label}", () => Task.FromResult(first.IsCompleted), cancellation);
        observation.End();
        var seconds = (await first).TotalSeconds;
        record(new Measurement(new Cell(Part.Million, system.Label, 0), repeat, observation.Usage()) { RestartSeconds = seconds });
    }

    /// <summary>Uses a separate cluster, because recording metrics costs time and memory.</summary>
    private async Task BudgetAsync(SystemUnderTest system)
    {
        await using var cluster = await BenchmarkCluster.StartAsync(system, settings with { ServesMetrics = true }, cancellation);
        await using var load = await LoadProcess.StartAsync(cluster, plan.Keys, ValueBytes, cancellation);
        var (subject, ports) = (Subject.Of(cluster, load), ((AkkaRaftCluster)cluster).HttpPorts);

        // The first scrape compiles the exporter.
        await MetricPages.ReadAsync(ports, cancellation);
        await SettleAsync(Part.Budget, subject);
        await PrepareAsync(Part.Budget, subject, new LoadOrder(Workload.Sets, 1, 0, plan.WarmUpSeconds));
        await RetryIfBusyAsync(async () =>
        {
            var leader = await cluster.LeaderAsync(cancellation);
            var before = await MetricPages.ReadAsync(ports, cancellation);
            var measured = await LoadAsync(Part.Budget, subject, new LoadOrder(Workload.Sets, 1, 0, plan.Seconds));
            var after = await MetricPages.ReadAsync(ports, cancellation);
            return measured with
            {
                Budget = new SetBudget(
                    1000 * measured.Load!.Latency.Mean,
                    after.MeanSince(before, "raft_proposal_commit_duration"),
                    after.MeanSince(before, "raft_journal_write_duration"),
                    after.MeanSince(before, "raft_apply_duration", leader),
                    LowerBounds.Sync(cluster.Folder, ValueBytes),
                    LowerBounds.RoundTrip(ValueBytes)),
            };
        });
    }

    private async Task SettleAsync(Part part, Subject subject)
    {
        var fill = await PrepareAsync(part, subject, new LoadOrder(Workload.Fill, FillClients, 0, 0));
        await PrepareAsync(part, subject, new LoadOrder(Workload.Sets, SettleClients, 0, Math.Max(0, plan.SettleSeconds - fill.Seconds)));
    }

    /// <summary>Runs unmeasured load. It can still reject the run: after an election, the load may no longer go to the leader.</summary>
    private async Task<LoadResult> PrepareAsync(Part part, Subject subject, LoadOrder order)
    {
        var measured = await LoadAsync(part, subject with { Label = $"{subject.Label} (settling)" }, order);
        if (measured.Load!.Errors > 0 || measured.Elections > 0)
        {
            record(measured);
        }

        return measured.Load;
    }

    private async Task CellsAsync(Part part, Subject subject, IEnumerable<int> clientCounts)
    {
        foreach (var clients in clientCounts)
        {
            await RetryIfBusyAsync(() => LoadAsync(part, subject, new LoadOrder(Workload.Sets, clients, plan.WarmUpSeconds, plan.Seconds)));
        }
    }

    private async Task RetryIfBusyAsync(Func<Task<Measurement>> measure)
    {
        var measured = await measure();
        for (var retry = 0; retry < Retries && measured is { IsBusy: true, HasFailed: false } && !plan.AllowBusy; retry++)
        {
            Console.WriteLine($"{measured}, retrying");
            measured = await measure();
        }

        record(measured);
    }

    private async Task<Measurement> LoadAsync(Part part, Subject subject, LoadOrder order)
    {
        var observation = new Observation(subject.Nodes, subject.Nodes.Contains(subject.Load.Id) ? null : subject.Load.Id);
        var term = await subject.TermAsync(cancellation);
        var result = await subject.Load.RunAsync(order, observation.Begin, observation.End, cancellation);
        var elections = (long)(await subject.TermAsync(cancellation) - term);
        return new Measurement(new Cell(part, subject.Label, order.Clients), repeat, observation.Usage(), elections, result);
    }

    /// <summary>A running cluster and the process that puts load on it.</summary>
    private sealed record Subject(string Label, IReadOnlyList<int> Nodes, LoadProcess Load, Func<CancellationToken, Task<ulong>> TermAsync)
    {
        public static Subject Of(BenchmarkCluster cluster, LoadProcess load) =>
            new(cluster.System.Label, cluster.ProcessIds, load, cluster.TermAsync);
    }
}
