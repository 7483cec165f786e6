using AkkaRaft.Benchmarks.Reports;
using ScottPlot;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>Measures the typed host with its rows on disk, next to one with an <c>ImmutableDictionary</c>.</summary>
/// <param name="program">The typed host.</param>
/// <param name="states">The folder in which each state is kept once it is filled.</param>
/// <param name="figures">Collects the results.</param>
/// <param name="seconds">How long each load takes.</param>
internal sealed class DiskTables(string program, string states, Figures figures, double seconds)
{
    private const int Million = 1_000_000;
    private const int Callers = 64;

    /// <summary>On two cores, the JIT of three hosts needs about this long to optimize the path of a command.</summary>
    private const double WarmUpSeconds = 90;

    private static readonly Subject Disk = new(StateKind.Disk, Million);
    private static readonly Subject Dictionary = new(StateKind.Immutable, Million);
    private static readonly Subject LargeDisk = new(StateKind.Disk, 5 * Million);

    private static readonly Row Restart = new("kill -9 of all, until the next write, s");
    private static readonly Row Memory = new("resident memory of the leader, MB");
    private static readonly Row Rate = new("commands/s, 64 callers", IsHigherBetter: true);
    private static readonly Row Longest = new("longest command, ms");
    private static readonly Row Cpu = new("CPU of all hosts per command, us");
    private static readonly Row Failures = new("commands that had to be repeated");

    private readonly List<Subject> _measured = [];

    /// <summary>The two states of a million rows take turns, so that they share the noise. The others are measured once.</summary>
    public async Task MeasureAsync(int repeats, bool withPlot, CancellationToken cancellation)
    {
        Subject[] forPlot = [new(StateKind.Disk, 100_000), new(StateKind.Immutable, 100_000)];
        Subject[] turns = [.. Enumerable.Repeat<Subject[]>([Disk, Dictionary], repeats).SelectMany(pair => pair), LargeDisk];
        _measured.AddRange(withPlot ? [.. turns, .. forPlot] : turns);
        foreach (var subject in _measured.Distinct())
        {
            await FillIfMissingAsync(program, subject, FolderOf(subject), cancellation);
        }

        foreach (var subject in _measured)
        {
            await MeasureAsync(subject, cancellation);
        }
    }

    /// <summary>Compares the speed on five million rows with that of another build. Both clusters stay up, and take turns.</summary>
    public async Task CompareAsync(Build baseline, int pairs, CancellationToken cancellation)
    {
        using var earlier = new HostCluster(baseline.Host, LargeDisk.Rows, LargeDisk.Kind);
        using var current = new HostCluster(program, LargeDisk.Rows, LargeDisk.Kind);
        var earlierState = $"{FolderOf(LargeDisk)}-{baseline.Label}";
        await FillIfMissingAsync(baseline.Host, LargeDisk, earlierState, cancellation);
        await FillIfMissingAsync(program, LargeDisk, FolderOf(LargeDisk), cancellation);
        earlier.LoadFrom(earlierState);
        current.LoadFrom(FolderOf(LargeDisk));
        await earlier.StartAsync(cancellation);
        await current.StartAsync(cancellation);

        // The warm-up has turns too. Otherwise the files of the first cluster could leave the page cache while it waits.
        for (var warmed = 0.0; warmed < WarmUpSeconds; warmed += seconds)
        {
            await current.LoadAsync(Callers, seconds, cancellation);
            await earlier.LoadAsync(Callers, seconds, cancellation);
        }

        (string Label, HostCluster Cluster)[] sides = [("this", current), (baseline.Label, earlier)];
        for (var pair = 0; pair < pairs; pair++)
        {
            foreach (var (label, cluster) in pair % 2 == 0 ? sides : Enumerable.Reverse(sides))
            {
                Record(label, await cluster.LoadAsync(Callers, seconds, cancellation));
            }
        }

        Row[] rows = [Rate with { Target = 1.4 }, Memory, Longest, Cpu, Failures];
        figures.Print("Five million rows on disk", rows, [.. sides.Select(side => side.Label)]);
    }

    public void Print()
    {
        figures.Print(
            "A million rows on disk, relative to an ImmutableDictionary",
            [Restart with { Target = 0.45 }, Memory with { Target = 0.5 }, Rate with { Target = 0.7 }, Longest, Cpu, Failures],
            [Disk.Label, Dictionary.Label]);
        figures.Print(
            "Five million rows on disk, relative to one million",
            [Restart with { Target = 1.3 }, Memory with { Target = 1.3 }, Rate, Longest, Cpu, Failures],
            [LargeDisk.Label, Disk.Label]);
    }

    public void SavePlot(string file)
    {
        var plots = new Multiplot { Layout = new ScottPlot.MultiplotLayouts.Columns() };
        plots.AddPlots(2);
        Draw(plots.GetPlot(0), "Resident memory of the leader, MB", Memory);
        Draw(plots.GetPlot(1), "kill -9 of all, until the next write, s", Restart);
        plots.SavePng(file, 1040, 380);
        Console.WriteLine($"The plot is in {file}");
    }

    private string FolderOf(Subject subject) => Path.Combine(states, $"{subject.Kind}-{subject.Rows}");

    private static async Task FillIfMissingAsync(string host, Subject subject, string folder, CancellationToken cancellation)
    {
        if (HostCluster.IsSavedIn(folder))
        {
            return;
        }

        Console.WriteLine($"Filling {folder} ...");
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        using var cluster = new HostCluster(host, subject.Rows, subject.Kind);
        await cluster.StartAsync(cancellation);
        await cluster.FillAsync(cancellation);
        await cluster.LeaveLogAsync(commands: 0, cancellation);
        cluster.Kill();
        cluster.SaveTo(folder);
    }

    private async Task MeasureAsync(Subject subject, CancellationToken cancellation)
    {
        using var cluster = new HostCluster(program, subject.Rows, subject.Kind);
        cluster.LoadFrom(FolderOf(subject));
        await cluster.StartAsync(cancellation);

        // The plot does not show the speed, so its small states need no warm-up.
        if (subject.Rows >= Million)
        {
            await cluster.LoadAsync(Callers, WarmUpSeconds, cancellation);
        }

        Record(subject.Label, await cluster.LoadAsync(Callers, seconds, cancellation));

        await cluster.LeaveLogAsync(subject.ReplayedCommands, cancellation);
        cluster.Kill();
        var restart = await cluster.StartAsync(cancellation);
        await cluster.RequireAllRecordsAsync(cancellation);
        figures.Add(Restart, subject.Label, restart.TotalSeconds);
    }

    private void Record(string label, HostLoad load)
    {
        figures.Add(Rate, label, load.Result.CommandsPerSecond);
        figures.Add(Memory, label, load.LeaderBytes / Figures.Megabyte);
        figures.Add(Longest, label, load.Result.LongestMilliseconds);
        figures.Add(Cpu, label, load.CpuMicrosecondsPerCommand);
        figures.Add(Failures, label, load.Result.Failures);
    }

    private void Draw(Plot plot, string title, Row row)
    {
        var subjects = _measured.Distinct().OrderBy(subject => subject.Rows).ToList();
        foreach (var kind in subjects.GroupBy(subject => subject.Kind))
        {
            var line = plot.Add.Scatter(kind.Select(each => (double)each.Rows / Million).ToArray(), kind.Select(MedianOf).ToArray());
            line.LegendText = kind.Key == StateKind.Disk ? "Table on disk" : "ImmutableDictionary";
            line.LineWidth = 2;
        }

        plot.Title(title);
        plot.XLabel("million rows");
        plot.Axes.SetLimits(0, 5.2, 0, 1.1 * subjects.Max(MedianOf));
        plot.ShowLegend(Alignment.UpperRight);

        double MedianOf(Subject subject) => figures.MedianOf(row, subject.Label)!.Value;
    }

    private sealed record Subject(StateKind Kind, int Rows)
    {
        /// <summary>The commands since the last snapshot at the kill. On average, that is half of <c>snapshot-entries</c>.</summary>
        public int ReplayedCommands => Kind == StateKind.Disk ? 10_000 : 50_000;

        public string Label => FormattableString.Invariant($"{(Kind == StateKind.Disk ? "disk" : "memory")} {(double)Rows / Million}M");
    }
}
