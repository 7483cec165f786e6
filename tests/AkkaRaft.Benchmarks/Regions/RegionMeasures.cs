using System.Diagnostics;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Regions;

/// <summary>The parts of <c>regions</c>. The systems of one row run side by side and are loaded in turn, so noise hits both.</summary>
internal sealed class RegionMeasures(Figures figures, int repeats, double seconds, double warmUpSeconds)
{
    private const string ManyGroups = "many groups";
    private const string OneGroup = "one group";
    private const string Sharding = "Sharding";
    private const string Proxy = "through a proxy";

    private const int Several = 64;
    private const int Many = 1000;
    private const int FewEntities = 20_000;
    private const int ManyEntities = 1_000_000;

    /// <summary>The speed of a shared machine changes within seconds, so each load is divided into turns.</summary>
    private const int Turns = 4;

    /// <summary>Enough for most groups to take a snapshot. In a fixed time, a faster build would leave more garbage.</summary>
    private const int MemoryCommands = 300_000;

    /// <summary>Within a minute after its last command, a group compares its replicas once. Only then is it idle.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(70);
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(30);

    private readonly List<Row> _rows = [];

    public async Task CommandsAsync()
    {
        using var several = new HostTrio(ManyGroups, Several, AccountsOf(FewEntities));
        using var one = new HostTrio(OneGroup, groups: 1, AccountsOf(FewEntities));
        foreach (var trio in new[] { several, one })
        {
            await trio.StartAsync();
            await trio.Hosts[0].RunAsync(new TouchAllEntities());
            await trio.LoadAsync(callers: 64, warmUpSeconds);
        }

        // A heavy load leaves work behind, such as snapshots. So the light loads come first.
        foreach (var callers in new[] { 1, 64, 256 })
        {
            await Task.WhenAll(several.AwaitEvenLeadersAsync(), one.AwaitEvenLeadersAsync());
            await CompareAsync("64 groups", callers, several, one);
        }
    }

    public async Task SlowApplyAsync()
    {
        using var several = new HostTrio(ManyGroups, Several);
        using var one = new HostTrio(OneGroup, groups: 1);
        foreach (var trio in new[] { several, one })
        {
            await trio.StartAsync();
            await trio.LoadAsync(callers: 64, warmUpSeconds);
            await trio.AllAsync(new SetApplyWait(1));
        }

        await CompareAsync("64 groups, Apply waits 1 ms", callers: 64, several, one);
        await CompareAsync("64 groups, Apply waits 1 ms", callers: 256, several, one);

        await several.AllAsync(new SetApplyWait(0));
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            var usual = await several.LoadAsync(callers: 64, seconds, Counter.HangingGroup);
            await several.AllAsync(new SetHang(Hangs: true));
            var hanging = await several.LoadAsync(callers: 64, seconds, Counter.HangingGroup);
            await several.AllAsync(new SetHang(Hangs: false));
            Add("64 groups: p99 of 63 of them, ms", several, usual.P99Milliseconds);
            Add("  while the other one hangs", several, hanging.P99Milliseconds);
        }
    }

    public async Task StartAsync()
    {
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            using var trio = new HostTrio(ManyGroups, Several, AccountsOf(FewEntities));
            Add("64 groups: first start until the first write, s", trio, await trio.SecondsToWriteAsync());
        }
    }

    public async Task IdleAsync(CancellationToken cancellation)
    {
        using var many = new HostTrio(ManyGroups, Many);
        using var one = new HostTrio(OneGroup, groups: 1);
        await StartUsedAsync(many, one);
        await Task.Delay(Settle, cancellation);
        foreach (var trio in new[] { many, one })
        {
            var messagesBefore = await MessagesAsync(trio);
            var cpuBefore = trio.CpuSeconds();
            var watch = Stopwatch.StartNew();
            await Task.Delay(IdleTime, cancellation);
            var nodeSeconds = trio.Hosts.Count * watch.Elapsed.TotalSeconds;
            Add("1,000 groups, an idle node: % of a core", trio, 100 * (trio.CpuSeconds() - cpuBefore) / nodeSeconds);
            Add("  messages/s", trio, (await MessagesAsync(trio) - messagesBefore) / nodeSeconds);
            Add("  memory, MB", trio, MegabytesOfNode(trio));
        }
    }

    public async Task MemoryAsync(CancellationToken cancellation)
    {
        using var trio = new HostTrio(ManyGroups, Several, AccountsOf(ManyEntities));
        await trio.StartAsync();
        await trio.Hosts[0].RunAsync(new TouchAllEntities());

        // New processes have none of the garbage of the fill.
        trio.Kill();
        await trio.StartAsync();
        await trio.AwaitEvenLeadersAsync();

        // Memory rises and falls with each collection, so one sample would say little.
        List<double> samples = [];
        var commands = 0L;
        while (commands < MemoryCommands)
        {
            cancellation.ThrowIfCancellationRequested();
            commands += (await trio.LoadAsync(callers: 256, seconds: 2)).Commands;
            samples.Add(MegabytesOfNode(trio));
        }

        Add("64 groups, 1,000,000 entities: memory of a node under load, MB", trio, samples.Skip(samples.Count / 2).Average());
    }

    public async Task FailoverAsync()
    {
        using var many = new HostTrio(ManyGroups, Many);
        using var one = new HostTrio(OneGroup, groups: 1);
        await StartUsedAsync(many, one);
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            await KillAndRestartAsync(many);
            await KillAndRestartAsync(one);
        }
    }

    /// <summary>Loads one region in turns from a node and through a proxy. Then it kills a node under the proxy's load.</summary>
    public async Task ProxyAsync()
    {
        const int callers = 64;
        using var trio = new HostTrio(ManyGroups, Several);
        await trio.StartAsync();
        using var proxy = new HostProcess(trio.Hosts[0].Settings with { Port = Ports.Free(1)[0], IsProxy = true });
        await proxy.RunAsync(new AwaitReady());
        List<(string Label, HostProcess Host)> sources = [(Proxy, proxy), (ManyGroups, trio.Hosts[0])];
        foreach (var (_, host) in sources)
        {
            await host.AskAsync<LoadResult>(new RunLoad(callers, warmUpSeconds));
        }

        await trio.AwaitEvenLeadersAsync();
        for (var turn = 0; turn < repeats * Turns; turn++)
        {
            sources.Reverse();
            foreach (var (label, host) in sources)
            {
                var load = await host.AskAsync<LoadResult>(new RunLoad(callers, seconds / Turns));
                Add("64 groups, callers: 64: commands/s", label, load.Commands / load.Seconds, reference: ManyGroups);
            }
        }

        var before = await proxy.AskAsync<long>(new SumCounts());
        var loading = proxy.AskAsync<LoadResult>(new RunLoad(callers, 2 * seconds));
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        trio.Hosts[0].Process.Kill();
        var result = await loading;
        Add("64 groups, callers: 64, kill -9: acknowledged commands", Proxy, result.Commands);
        Add("  applied commands", Proxy, await proxy.AskAsync<long>(new SumCounts()) - before);
        Add("  failed calls", Proxy, result.Errors);
    }

    public async Task ShardingAsync()
    {
        using var region = new HostTrio(ManyGroups, Several);
        using var sharding = new HostTrio(Sharding, Several, settings => settings with { UsesSharding = true });
        await Task.WhenAll(region.StartAsync(), sharding.StartAsync());

        // The first command creates the tables, and the warm-up starts all entities.
        await sharding.Hosts[0].AskAsync<long>(new AddOne("0"));
        await sharding.LoadAsync(callers: 16, warmUpSeconds);
        await region.LoadAsync(callers: 64, warmUpSeconds);
        await CompareAsync("64 groups or shards", callers: 256, region, sharding, reference: Sharding);

        await region.AwaitEvenLeadersAsync();
        foreach (var trio in new[] { region, sharding })
        {
            var times = await KillAsync(trio, victim: 1);
            Add("64 groups or shards, kill -9: until the last entity answers, s", trio, times.Max(), reference: Sharding);
        }
    }

    public void Print() =>
        figures.Print($"A region on three hosts: medians of up to {repeats}", _rows, [Proxy, ManyGroups, OneGroup, Sharding]);

    private static Func<HostSettings, HostSettings> AccountsOf(int entities) =>
        settings => settings with { UsesAccounts = true, Entities = entities };

    private static double MegabytesOfNode(HostTrio trio) =>
        trio.Hosts.Average(host => ProcessFigures.Of(host.Process.Id).ResidentBytes) / Figures.Megabyte;

    private static async Task<long> MessagesAsync(HostTrio trio) =>
        (await Task.WhenAll(trio.Hosts.Select(host => host.AskAsync<long>(new CountMessages())))).Sum();

    private static async Task StartUsedAsync(params HostTrio[] trios)
    {
        foreach (var trio in trios)
        {
            await trio.StartAsync();
            await trio.AllAsync(new TouchAllGroups());
        }
    }

    private static Task<double[]> KillAsync(HostTrio trio, int victim)
    {
        var observer = trio.Hosts[(victim + 1) % trio.Hosts.Count];
        return observer.AskAsync<double[]>(new KillAndTime(trio.Hosts[victim].Process.Id, trio.Hosts[victim].Settings.Port));
    }

    /// <summary>Kills the host that leads group 0. The terms are compared before the leaders are spread again, which raises them.</summary>
    private async Task KillAndRestartAsync(HostTrio trio)
    {
        var even = await trio.AwaitEvenLeadersAsync();
        var address = even.Nodes.Single(node => node.Id == even.EntityGroups.First().Leader).Address;
        var victim = trio.Hosts.FindIndex(host => Hosts.AddressOf(host.Settings.Port) == address);
        var survivor = (victim + 1) % trio.Hosts.Count;
        var times = await KillAsync(trio, victim);
        Add("1,000 groups, kill -9: until the median group answers, s", trio, Statistics.Median(times));
        Add("  until the last group answers, s", trio, times.Max());

        await trio.Hosts[survivor].RunAsync(new AwaitReady());
        var before = await trio.StatusAsync(survivor);
        trio.Hosts[victim].Dispose();
        var watch = Stopwatch.StartNew();
        trio.Hosts[victim] = new HostProcess(trio.Hosts[victim].Settings);
        await trio.Hosts[victim].RunAsync(new AwaitReady());
        Add("1,000 groups, restart: until the node is ready, s", trio, watch.Elapsed.TotalSeconds);
        var after = await trio.StatusAsync(survivor);
        Add("  groups whose term rose", trio, before.Groups.Where((group, at) => after.Groups[at].Term > group.Term).Count());
    }

    private async Task CompareAsync(string subject, int callers, HostTrio measured, HostTrio baseline, string? reference = null)
    {
        List<HostTrio> trios = [measured, baseline];
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            var loads = trios.ToDictionary(trio => trio, _ => new List<TrioLoad>());
            for (var turn = 0; turn < Turns; turn++)
            {
                // Alternate the order, so that no system always runs second.
                trios.Reverse();
                foreach (var trio in trios)
                {
                    loads[trio].Add(await trio.LoadAsync(callers, seconds / Turns));
                }
            }

            foreach (var (trio, turns) in loads)
            {
                var cpu = 1e6 * turns.Sum(load => load.CpuSeconds) / turns.Sum(load => load.Commands);
                Add($"{subject}, callers: {callers}: commands/s", trio, turns.Average(load => load.PerSecond), reference);
                Add($"{subject}, callers: {callers}: CPU of all hosts per command, us", trio, cpu, reference);
            }
        }
    }

    private void Add(string name, HostTrio trio, double value, string? reference = null) => Add(name, trio.Label, value, reference);

    private void Add(string name, string column, double value, string? reference = null)
    {
        var row = new Row(name, Reference: reference);
        if (!_rows.Contains(row))
        {
            _rows.Add(row);
        }

        figures.Add(row, column, value);
    }
}
