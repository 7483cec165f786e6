using System.Diagnostics;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.RegionHost;

namespace AkkaRaft.Benchmarks.Groups;

/// <summary>A row of the table: what is measured with many groups, what it is compared with, and the limit for their ratio.</summary>
internal sealed record GroupFigure(string Name, double Value, double Baseline, double Target, bool IsMinimum)
{
    public double Ratio => Value / Baseline;

    public bool IsMet => IsMinimum ? Ratio >= Target : Ratio <= Target;
}

/// <summary>The parts of <c>groups</c>. The systems of one ratio run side by side and are loaded in turn, so noise hits both.</summary>
internal sealed class GroupMeasures(int rounds, double seconds)
{
    private const int Many = 1000;
    private const int Several = 64;

    /// <summary>On two busy cores, the JIT needs about this long to optimize three hosts.</summary>
    private const double WarmUpSeconds = 40;

    /// <summary>Within a minute after its last command, a group compares its replicas once. Only then is it idle.</summary>
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(70);
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(30);

    public List<GroupFigure> Figures { get; } = [];

    public async Task IdleAsync(CancellationToken cancellation)
    {
        using var one = new HostTrio();
        using var many = new HostTrio();
        await StartUsedAsync(one, many);
        await Task.Delay(Settle, cancellation);
        var (oneBefore, manyBefore) = (await UsageAsync(one), await UsageAsync(many));
        await Task.Delay(IdleTime, cancellation);
        var (oneAfter, manyAfter) = (await UsageAsync(one), await UsageAsync(many));
        AtMost("idle node, 1,000 groups : 1, % of a core", 100 * manyAfter.CpuSince(manyBefore), 100 * oneAfter.CpuSince(oneBefore), 2);
        AtMost("idle node, 1,000 groups : 1, messages/s", manyAfter.MessagesSince(manyBefore), oneAfter.MessagesSince(oneBefore), 1.2);
        AtMost("idle node, 1,000 groups : 1, MiB resident", manyAfter.MiB, oneAfter.MiB, 1.5);
    }

    public async Task ThroughputAsync()
    {
        using var one = new HostTrio();
        using var several = new HostTrio();
        await Task.WhenAll(one.StartAsync(groups: 1), several.StartAsync(Several));
        await one.LoadAsync(callers: 64, WarmUpSeconds);
        await several.LoadAsync(callers: 64, WarmUpSeconds);
        await CompareAsync("commands/s, 64 groups : 1, 64 callers", several, one, callers: 64, target: 0.5);
        await CompareAsync("commands/s, 64 groups : 1, 256 callers", several, one, callers: 256, target: 0.7);

        await Task.WhenAll(one.AllAsync(new SetApplyWait(1)), several.AllAsync(new SetApplyWait(1)));
        await CompareAsync("the same if Apply waits 1 ms, 64 callers", several, one, callers: 64, target: 10);
        await CompareAsync("the same if Apply waits 1 ms, 256 callers", several, one, callers: 256, target: 10);
        await several.AllAsync(new SetApplyWait(0));

        List<double> usual = [];
        List<double> hanging = [];
        for (var round = 0; round < rounds; round++)
        {
            usual.Add((await several.LoadAsync(callers: 64, seconds, Counter.HangingGroup)).P99Milliseconds);
            await several.AllAsync(new SetHang(Hangs: true));
            hanging.Add((await several.LoadAsync(callers: 64, seconds, Counter.HangingGroup)).P99Milliseconds);
            await several.AllAsync(new SetHang(Hangs: false));
        }

        AtMost("p99 of 63 groups while one hangs : while none does, ms", Statistics.Median(hanging), Statistics.Median(usual), 1.5);
    }

    public async Task FailoverAsync()
    {
        using var one = new HostTrio();
        using var many = new HostTrio();
        await StartUsedAsync(one, many);
        List<KillRound> ofOne = [];
        List<KillRound> ofMany = [];
        for (var round = 0; round < rounds; round++)
        {
            ofOne.Add(await KillAndRestartAsync(one));
            ofMany.Add(await KillAndRestartAsync(many));
            Console.WriteLine($"  one group: {ofOne[^1]}{Environment.NewLine}  1,000 groups: {ofMany[^1]}");
        }

        var median = Median(ofMany, round => round.MedianSeconds);
        var single = Median(ofOne, round => round.MedianSeconds);
        AtMost("kill -9, 1,000 groups : 1, seconds until the median group answers", median, single, 2);
        AtMost("kill -9, 1,000 groups : 1, seconds until the last group answers", Median(ofMany, round => round.LastSeconds), single, 20);
        var ready = Median(ofMany, round => round.ReadySeconds);
        AtMost("restart, 1,000 groups : 1, seconds until ready", ready, Median(ofOne, round => round.ReadySeconds), 2);
        AtMost("restart, groups whose term rose : all groups", ofMany.Sum(round => round.RisenTerms), rounds * Many, 0);
    }

    public async Task ShardingAsync()
    {
        using var sharding = new HostTrio();
        using var region = new HostTrio();
        await Task.WhenAll(sharding.StartAsync(Several, usesSharding: true), region.StartAsync(Several));

        // The first command creates the tables, and the warm-up starts all entities.
        await sharding.Hosts[0].AskAsync<long>(new AddOne("0"));
        await sharding.LoadAsync(callers: 16, WarmUpSeconds);
        await region.LoadAsync(callers: 64, WarmUpSeconds);
        await CompareAsync("commands/s, 64 groups : Sharding on one SQLite file, 256 callers", region, sharding, callers: 256, target: 4);

        await region.AwaitEvenLeadersAsync();
        var ofRegion = await KillAsync(region, victim: 1);
        var ofSharding = await KillAsync(sharding, victim: 1);
        AtMost("kill -9, 64 groups : Sharding, seconds until the last entity answers", ofRegion.Max(), ofSharding.Max(), 0.05);
    }

    private static async Task StartUsedAsync(HostTrio one, HostTrio many)
    {
        await one.StartAsync(groups: 1);
        await many.StartAsync(Many);
        await one.AllAsync(new TouchAllGroups());
        await many.AllAsync(new TouchAllGroups());
    }

    private static Task<double[]> KillAsync(HostTrio trio, int victim)
    {
        var observer = trio.Hosts[(victim + 1) % trio.Hosts.Count];
        return observer.AskAsync<double[]>(new KillAndTime(trio.Hosts[victim].Process.Id, trio.Hosts[victim].Settings.Port));
    }

    /// <summary>Kills the host that leads group 0. The terms are compared before the leaders are spread again, which raises them.</summary>
    private static async Task<KillRound> KillAndRestartAsync(HostTrio trio)
    {
        var even = await trio.AwaitEvenLeadersAsync();
        var address = even.Nodes.Single(node => node.Id == even.EntityGroups.First().Leader).Address;
        var victim = trio.Hosts.FindIndex(host => Hosts.AddressOf(host.Settings.Port) == address);
        var survivor = (victim + 1) % trio.Hosts.Count;
        var times = await KillAsync(trio, victim);
        await trio.Hosts[survivor].RunAsync(new AwaitReady());
        var before = await trio.StatusAsync(survivor);

        trio.Hosts[victim].Dispose();
        var watch = Stopwatch.StartNew();
        trio.Hosts[victim] = new HostProcess(trio.Hosts[victim].Settings);
        await trio.Hosts[victim].RunAsync(new AwaitReady());
        var ready = watch.Elapsed.TotalSeconds;
        var after = await trio.StatusAsync(survivor);
        var risen = before.Groups.Where((group, at) => after.Groups[at].Term > group.Term).Count();
        return new KillRound(Statistics.Median(times), times.Max(), ready, risen);
    }

    private static double Median<T>(List<T> results, Func<T, double> figure) => Statistics.Median(results.Select(figure));

    private static async Task<Usage> UsageAsync(HostTrio trio)
    {
        var messages = await Task.WhenAll(trio.Hosts.Select(host => host.AskAsync<long>(new CountMessages())));
        trio.Hosts.ForEach(host => host.Process.Refresh());
        return new Usage(
            Stopwatch.GetTimestamp(), trio.Hosts.Average(host => host.Process.TotalProcessorTime.TotalSeconds), messages.Average(),
            trio.Hosts.Average(host => host.Process.WorkingSet64 / (1024.0 * 1024)));
    }

    private async Task CompareAsync(string name, HostTrio measured, HostTrio baseline, int callers, double target)
    {
        List<TrioLoad> loads = [];
        List<TrioLoad> baselines = [];
        for (var round = 0; round < rounds; round++)
        {
            loads.Add(await measured.LoadAsync(callers, seconds));
            baselines.Add(await baseline.LoadAsync(callers, seconds));
        }

        var baselineRate = Median(baselines, load => load.PerSecond);
        Add(new GroupFigure(name, Median(loads, load => load.PerSecond), baselineRate, target, IsMinimum: true));

        // All hosts share this machine, so its cores limit the CPU time that a command may take.
        var allowed = 1e6 * Environment.ProcessorCount / (target * baselineRate);
        Console.WriteLine(
            $"  CPU time per command: {Median(loads, load => load.CpuMicroseconds):0} us, "
            + $"{Median(loads, load => load.BusiestThreadsMicroseconds):0} of them in each host's busiest thread together. "
            + $"The baseline takes {Median(baselines, load => load.CpuMicroseconds):0}, and the target allows {allowed:0}");
    }

    private void AtMost(string name, double value, double baseline, double target) =>
        Add(new GroupFigure(name, value, baseline, target, IsMinimum: false));

    private void Add(GroupFigure figure)
    {
        Figures.Add(figure);
        Console.WriteLine($"{figure.Name}: {figure.Value:0.00} / {figure.Baseline:0.00} = {figure.Ratio:0.000}");
    }

    private sealed record KillRound(double MedianSeconds, double LastSeconds, double ReadySeconds, int RisenTerms)
    {
        public override string ToString() =>
            $"median {MedianSeconds:0.00} s, last {LastSeconds:0.00} s, ready after {ReadySeconds:0.00} s, {RisenTerms} terms rose";
    }

    /// <summary>The average of the three hosts.</summary>
    private sealed record Usage(long Timestamp, double CpuSeconds, double Messages, double MiB)
    {
        public double CpuSince(Usage earlier) => (CpuSeconds - earlier.CpuSeconds) / SecondsSince(earlier);

        public double MessagesSince(Usage earlier) => (Messages - earlier.Messages) / SecondsSince(earlier);

        private double SecondsSince(Usage earlier) => Stopwatch.GetElapsedTime(earlier.Timestamp, Timestamp).TotalSeconds;
    }
}
