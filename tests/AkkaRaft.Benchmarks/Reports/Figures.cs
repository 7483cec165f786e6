namespace AkkaRaft.Benchmarks.Reports;

/// <summary>A row of a table. <c>Target</c> is a ratio to the system with the label <c>Reference</c>.</summary>
internal sealed record Row(string Name, double? Target = null, bool IsHigherBetter = false, string? Reference = null);

/// <summary>Collects the figures of all repeats. It prints and saves each at once, so that an interrupted run keeps its results.</summary>
internal sealed class Figures(ReportFolder output, string reportName)
{
    public const double Megabyte = 1e6;

    private readonly List<Figure> _figures = [];

    public void Add(Row row, string system, double value)
    {
        _figures.Add(new Figure(row.Name, system, value));
        Console.WriteLine($"{system,-10} {row.Name}: {TextOf(value)}");
        output.Write(reportName, _figures);
    }

    /// <summary>Prints the medians. The first system is compared with the row's reference, or else with the second system.</summary>
    public void Print(string title, IEnumerable<Row> rows, IReadOnlyList<string> systems) => Layout.Print(
        title,
        ["", .. systems, "ratio", "target", ""],
        rows.Select(row => (IReadOnlyList<string>)
        [
            row.Name,
            .. systems.Select(system => TextOf(MedianOf(row, system))),
            .. Verdict(row, MedianOf(row, systems[0]) / MedianOf(row, row.Reference ?? systems[1])),
        ]));

    public double? MedianOf(Row row, string system)
    {
        var values = _figures.Where(figure => figure.Row == row.Name && figure.System == system).Select(figure => figure.Value).ToList();
        return values.Count == 0 ? null : Statistics.Median(values);
    }

    private static string[] Verdict(Row row, double? ratio)
    {
        if (ratio is not { } measured || !double.IsFinite(measured))
        {
            return ["", "", ""];
        }

        if (row.Target is not { } target)
        {
            return [Layout.Fine(measured), "", ""];
        }

        var isMet = row.IsHigherBetter ? measured >= target : measured <= target;
        var reference = row.Reference is null ? "" : $" of {row.Reference}";
        return [Layout.Fine(measured), $"{Layout.Fine(target)}{reference}", isMet ? "met" : "MISSED"];
    }

    private static string TextOf(double? value) => value switch
    {
        null => "",
        0 or >= 100 => Layout.Round(value.Value),
        _ => Layout.Fine(value.Value),
    };

    private sealed record Figure(string Row, string System, double Value);
}
