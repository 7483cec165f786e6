using System.Globalization;
using AkkaRaft.Benchmarks.Machine;
using Spectre.Console;

namespace AkkaRaft.Benchmarks.Reports;

/// <summary>Formats figures as human-readable tables.</summary>
internal static class Layout
{
    private const int Width = 220;

    /// <summary>Prints a table.</summary>
    public static void Print(string title, IReadOnlyList<string> columns, IEnumerable<IReadOnlyList<string>> rows)
    {
        if (Console.IsOutputRedirected)
        {
            AnsiConsole.Profile.Width = Width;
        }

        var table = new Table().Title(Markup.Escape(title)).Border(TableBorder.Rounded);
        foreach (var (place, column) in columns.Index())
        {
            var cell = new TableColumn(Markup.Escape(column)).NoWrap();
            table.AddColumn(place == 0 ? cell : cell.RightAligned());
        }

        foreach (var row in rows)
        {
            table.AddRow([.. row.Select(Markup.Escape)]);
        }

        AnsiConsole.Write(table);
    }

    /// <summary>Prints the medians of a comparison.</summary>
    public static void Print(CompareReport report)
    {
        foreach (var workload in report.Summary.GroupBy(line => line.Workload))
        {
            Print(
                $"{workload.Key}: medians of the repeats",
                ["system", "clients", "ops/s", "least..most", "p50 ms", "p99 ms", "p99.9 ms", "node CPU us/op", "client CPU us/op",
                    "written B/op", "RSS MiB", "x etcd ops/s", "x etcd p99", "errors", "note"],
                workload.Select(line => (IReadOnlyList<string>)
                [
                    line.System, line.Clients.ToString(CultureInfo.InvariantCulture), Round(line.Throughput),
                    $"{Round(line.LeastThroughput)}..{Round(line.MostThroughput)}", Fine(line.P50), Fine(line.P99), Fine(line.P999),
                    Round(line.NodeCpuMicroseconds), Round(line.LoadCpuMicroseconds), Round(line.WrittenBytes), MiB(line.ResidentBytes),
                    line.ThroughputRatio is { } ratio ? Fine(ratio) : "", line.P99Ratio is { } p99 ? Fine(p99) : "",
                    Round(line.Errors), Note(line.Errors, line.OtherShare, line.StolenShare, line.Elections),
                ]));
        }
    }

    /// <summary>Prints the sync counts of the systems that have any.</summary>
    public static void Print(IReadOnlyList<SyncFigures> syncs) => Print(
        "Syncs: calls of fsync, fdatasync and sync_file_range by all nodes for one set",
        ["system", "clients", "syncs/set", "of etcd's WAL, by its own count"],
        syncs.Select(line => (IReadOnlyList<string>)
            [line.System, Round(line.Clients), Fine(line.PerSet), line.WalPerSet is { } wal ? Fine(wal) : ""]));

    /// <summary>The caveats of a figure.</summary>
    public static string Note(long errors, double otherShare, double stolenShare, long elections = 0)
    {
        var notes = new List<string>();
        if (errors > 0)
        {
            notes.Add("ERRORS");
        }

        if (elections > 0)
        {
            notes.Add($"ELECTIONS {elections}");
        }

        if (otherShare > MachineLoad.MostOther)
        {
            notes.Add($"BUSY {Percent(otherShare)}");
        }

        if (stolenShare > MachineLoad.MostOther)
        {
            notes.Add($"STOLEN {Percent(stolenShare)}");
        }

        return string.Join(", ", notes);
    }

    /// <summary>Without decimals.</summary>
    public static string Round(double value) => value.ToString("0", CultureInfo.InvariantCulture);

    /// <summary>With two decimals.</summary>
    public static string Fine(double value) => value.ToString("0.00", CultureInfo.InvariantCulture);

    /// <summary>Bytes as mebibytes.</summary>
    public static string MiB(double bytes) => Round(bytes / (1024 * 1024));

    /// <summary>A share as a percentage.</summary>
    public static string Percent(double share) => $"{Round(share * 100)}%";
}
