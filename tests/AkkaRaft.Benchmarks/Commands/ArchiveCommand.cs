using System.CommandLine;
using AkkaRaft.Benchmarks.Archive;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>archive</c>: what the archive costs a cluster, and the speed and the memory of a replay.</summary>
internal sealed class ArchiveCommand
{
    private const string Name = "archive";
    private const int Records = 10_000;
    private const int ManyCallers = 64;
    private const double WarmUpSeconds = 40;

    /// <summary>An entry is in the archive by then.</summary>
    private static readonly TimeSpan ArchiveDelay = TimeSpan.FromSeconds(10);

    private static readonly Row Speed = new("entries/s", Target: 5, IsHigherBetter: true);
    private static readonly Row Memory = new("peak memory of a replay, MB", Target: 1.2);
    private static readonly Row MemoryOnDisk = new("the same with the rows on disk, and their export, MB", Target: 1.2);
    private static readonly Row SpeedOnDisk = new("entries/s on disk");
    private static readonly Row Export = new("exported rows/s");

    private readonly Option<int> _repeats = Measures.Number("--repeats", "How many turns each pair of clusters takes.", 10, 1);
    private readonly Option<double> _seconds = Measures.Number("--seconds", "How many seconds each load takes.", 5.0, 1);
    private readonly Option<int> _rows = Measures.Number("--rows", "The rows of the table on disk; 0 leaves that part out.", 3_000_000, 0);

    public static Command Create()
    {
        var archive = new ArchiveCommand();
        var command = new Command(Name, "A cluster with and without an archive, and a replay of that archive.")
        {
            archive._repeats, archive._seconds, archive._rows,
        };
        command.SetAction(archive.RunAsync);
        return command;
    }

    private static string HoconOf(TemporaryFolder backups, bool archives) =>
        $"akka-raft {{ backup-directory = {HoconText.Quote(backups.Path)}, archive-log = {(archives ? "on" : "off")} }}";

    private static async Task MeasureOnDiskAsync(string host, int rows, Figures figures, CancellationToken cancellation)
    {
        using var backups = new TemporaryFolder();
        using (var cluster = new HostCluster(host, rows, StateKind.Disk) { Hocon = HoconOf(backups, archives: true) })
        {
            await cluster.StartAsync(cancellation);
            await cluster.FillAsync(cancellation);
            await Task.Delay(ArchiveDelay, cancellation);
        }

        DeleteBackups(backups);
        foreach (var (label, share) in new[] { ("all", 1), ("a tenth", 0.1) })
        {
            var replayed = await ReplayProcess.RunAsync(backups.Path, StateKind.Disk, share, cancellation);
            figures.Add(MemoryOnDisk, label, replayed.PeakBytes / Figures.Megabyte);
            figures.Add(SpeedOnDisk, label, replayed.Entries / replayed.Seconds);
            figures.Add(Export, label, replayed.Rows / replayed.RowSeconds);
        }
    }

    /// <summary>A replay would begin at a backup, and so apply fewer entries than it counts.</summary>
    private static void DeleteBackups(TemporaryFolder backups) => Array.ForEach(Directory.GetFiles(backups.Path), File.Delete);

    private async Task MeasureRatesAsync(
        ParseResult parsed, string host, TemporaryFolder archived, bool isArchiveFirst, Figures figures, CancellationToken cancellation)
    {
        using var other = new TemporaryFolder();
        using var pair = new HostPair(SideOf(isArchiveFirst), SideOf(!isArchiveFirst), Records, figures, parsed.GetValue(_seconds));
        await pair.PrepareAsync(WarmUpSeconds, cancellation);
        await pair.MeasureRatesAsync(parsed.GetValue(_repeats), cancellation);
        await Task.Delay(ArchiveDelay, cancellation);

        (string, HostCluster) SideOf(bool archives) =>
            (archives ? "archive" : "without", new HostCluster(host, Records) { Hocon = HoconOf(archives ? archived : other, archives) });
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks");
        var figures = new Figures(new ReportFolder(folder), Name);
        var host = Build.OfCheckout(Path.Combine(folder, "builds")).Host;
        using var archived = new TemporaryFolder();
        using (var discarded = new TemporaryFolder())
        {
            // The cluster that starts first tends to be a few percent slower, whatever its settings. So each does that once.
            await MeasureRatesAsync(parsed, host, discarded, isArchiveFirst: true, figures, cancellation);
        }

        await MeasureRatesAsync(parsed, host, archived, isArchiveFirst: false, figures, cancellation);
        DeleteBackups(archived);
        var all = await ReplayProcess.RunAsync(archived.Path, StateKind.Immutable, share: 1, cancellation);
        var tenth = await ReplayProcess.RunAsync(archived.Path, StateKind.Immutable, share: 0.1, cancellation);
        figures.Add(Speed, "replay", all.Entries / all.Seconds);
        figures.Add(Speed, "cluster", figures.MedianOf(HostPair.RateOf(ManyCallers), "archive")!.Value);
        figures.Add(Memory, "all", all.PeakBytes / Figures.Megabyte);
        figures.Add(Memory, "a tenth", tenth.PeakBytes / Figures.Megabyte);
        if (parsed.GetValue(_rows) is > 0 and var rows)
        {
            await MeasureOnDiskAsync(host, rows, figures, cancellation);
        }

        figures.Print("The cost of the archive", [HostPair.RateOf(1), HostPair.RateOf(ManyCallers)], ["archive", "without"]);
        figures.Print($"A replay of {all.Entries} entries, next to {ManyCallers} callers", [Speed], ["replay", "cluster"]);
        figures.Print("Ten times the entries or rows", [Memory, MemoryOnDisk, SpeedOnDisk, Export], ["all", "a tenth"]);
    }
}
