using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>Measures how soon three nodes with a million keys accept a write after all of them were killed.</summary>
internal sealed class RestartTable
{
    private const string FileJournal = """
        akka.persistence.journal.plugin = "akka.persistence.journal.file-journal"
        akka.persistence.journal.file-journal.directory = ${akka-raft.data-directory}"/file-journal"
        """;

    private static readonly RowGroup OnFiles = new("File journal", target: 0.5);
    private static readonly RowGroup OnSqlite = new("Default journal", target: 1);

    private readonly List<Contender> _contenders = [];
    private readonly Figures _figures;

    /// <summary>Builds the programs, and keeps the states in <paramref name="folder"/>.</summary>
    public RestartTable(IEnumerable<Build> builds, string etcd, string folder, Figures figures)
    {
        _figures = figures;
        foreach (var build in builds)
        {
            Add(new SystemUnderTest(build.Label, SystemKind.AkkaRaft, build.Node, FileJournal), $"{build.Label}-files", [OnFiles]);
            Add(new SystemUnderTest(build.Label, SystemKind.AkkaRaft, build.Node), $"{build.Label}-sqlite", [OnSqlite]);
        }

        Add(new SystemUnderTest(SystemUnderTest.EtcdLabel, SystemKind.Etcd, etcd), SystemUnderTest.EtcdLabel, [OnFiles, OnSqlite]);

        void Add(SystemUnderTest system, string name, RowGroup[] groups) =>
            _contenders.Add(new Contender(new FilledState(system, Path.Combine(folder, name)), groups));
    }

    /// <summary>Fills the states that are missing, and those of the systems with one of these labels.</summary>
    public async Task FillAsync(IReadOnlyList<string> refilled, CancellationToken cancellation)
    {
        foreach (var (state, groups) in _contenders)
        {
            if (!state.Exists || refilled.Contains(state.System.Label))
            {
                await state.FillAsync(cancellation);
            }

            foreach (var group in groups)
            {
                _figures.Add(group.Fill, state.System.Label, state.FillSeconds);
            }
        }
    }

    /// <summary>The systems take turns, because the speed of a shared machine changes within minutes.</summary>
    public async Task MeasureAsync(int repeats, CancellationToken cancellation)
    {
        // This process must compile its clients first, or that would take a core from the first cluster of each kind.
        foreach (var system in _contenders.Select(contender => contender.State.System).DistinctBy(system => system.Kind))
        {
            await using var cluster = BenchmarkCluster.Create(system, new ClusterSettings());
            await cluster.SecondsToWriteAsync(cancellation);
        }

        for (var repeat = 0; repeat < repeats; repeat++)
        {
            foreach (var contender in _contenders)
            {
                await RestartAsync(contender, cancellation);
            }
        }
    }

    public void Print(int repeats) => _figures.Print(
        $"Three nodes with a million keys of 256 bytes, from the start after kill -9 to the next write: medians of {repeats}",
        [OnFiles.Time, OnFiles.Cpu, OnFiles.Fill, OnSqlite.Time, OnSqlite.Cpu, OnSqlite.Fill],
        [.. _contenders.Select(contender => contender.State.System.Label).Distinct()]);

    private async Task RestartAsync(Contender contender, CancellationToken cancellation)
    {
        await using var cluster = contender.State.Copy();
        var seconds = await cluster.SecondsToWriteAsync(cancellation);
        var cpuSeconds = cluster.ProcessIds.Sum(ProcessFigures.CpuSecondsOf);
        foreach (var group in contender.Groups)
        {
            _figures.Add(group.Time, cluster.System.Label, seconds);
            _figures.Add(group.Cpu, cluster.System.Label, cpuSeconds);
        }
    }

    /// <summary>A state, and the rows in which its figures appear. Those of etcd appear in all.</summary>
    private sealed record Contender(FilledState State, RowGroup[] Groups);

    /// <summary>The rows of one journal.</summary>
    private sealed class RowGroup(string name, double target)
    {
        public Row Time { get; } = new($"{name}: restart, s", target, Reference: SystemUnderTest.EtcdLabel);

        public Row Cpu { get; } = new($"{name}: its CPU time, s", Reference: SystemUnderTest.EtcdLabel);

        public Row Fill { get; } = new($"{name}: the one fill, s", Reference: SystemUnderTest.EtcdLabel);
    }
}
