using System.Net;
using AkkaRaft.Soak.Load;

namespace AkkaRaft.Soak.Report;

/// <summary>The report of a run: one HTML page without scripts or other files.</summary>
internal sealed class ReportPage(SoakOptions options, RunLog log, Registers registers, Usage usage)
{
    /// <summary>A longer run gets wider columns, so that the page stays small.</summary>
    private const int MaxColumns = 700;

    private const string Style =
        """
        body { font: 15px/1.45 system-ui, sans-serif; color: #1c2128; max-width: 1200px; margin: 24px auto; padding: 0 16px }
        h1 { font-size: 24px }
        h2 { font-size: 16px; margin: 20px 0 0 }
        pre { white-space: pre-wrap; background: #f6f8fa; padding: 10px }
        table { border-collapse: collapse }
        td, th { padding: 2px 16px 2px 0; text-align: left; vertical-align: top }
        svg { width: 100%; display: block }
        text { font-size: 11px; fill: #57606a }
        polyline { fill: none; stroke-width: 1.4; stroke-linecap: round; stroke-linejoin: round }
        .passed { color: #116329 }
        .failed { color: #b3261e }
        .count { text-align: right }
        .grid { stroke: #d8dee4; stroke-width: .6 }
        .fault { fill: #b3261e }
        .shade { fill: #57606a; opacity: .08 }
        .legend { margin: 0; font-size: 13px; text-align: right }
        .legend i { display: inline-block; width: 10px; height: 10px; margin: 0 4px 0 12px }
        """;

    private readonly TimeSpan _column = TimeSpan.FromSeconds(Math.Ceiling(log.Now.TotalSeconds / MaxColumns));

    public string Render(IReadOnlyList<string> verdicts, string? failure)
    {
        var chart = new Chart(log.Now, log.Periods);
        var result = failure is null ? "passed" : "failed";
        var title = $"Soak test ({options.SubjectName}, seed {options.Seed})";
        var resources = Usage.Resources.Select(resource => chart.Draw(resource.Name, LinesOf(resource)));
        var outcomes = registers.Outcomes.OrderBy(count => count.Key.Outcome).ThenByDescending(count => count.Value).Select(count =>
            $"<tr><td class='count'>{count.Value:#,0}<td>{count.Key.Outcome}<td>{Encode(count.Key.Reason)}");
        var periods = log.Periods.Select(period => $"<tr><td>{RunLog.Format(period.Start)}"
            + $"<td class='count'>{(period.End - period.Start).TotalSeconds:0.0}<td>{Encode(period.Text)}");
        return $"""
            <!doctype html>
            <html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>{title}</title>
            <style>{Style}</style>
            <h1>{title}: <span class="{result}">{result}</span></h1>
            <p>It ran with {options.DescribeSetup()}. To repeat it:</p>
            <pre>dotnet run --project tests/AkkaRaft.Soak -- {options.Arguments}</pre>
            <ul>{string.Concat(verdicts.Select(verdict => $"<li>{Encode(verdict)}"))}</ul>
            {(failure is null ? "" : $"<pre class='failed'>{Encode(failure)}</pre><p>The history and the logs are next to this page.</p>")}
            {chart.DrawFaults()}
            {DrawAnswers(chart)}
            {string.Concat(resources)}
            <h2>What the clients were told</h2>
            <table><tr><th class="count">Requests<th>Outcome<th>Reason{string.Concat(outcomes)}</table>
            <h2>All faults</h2>
            <table><tr><th>From<th class="count">Seconds<th>Fault{string.Concat(periods)}</table>
            """;
    }

    private static string Encode(string text) => WebUtility.HtmlEncode(text);

    private string DrawAnswers(Chart chart)
    {
        var latencies = registers.All
            .SelectMany(register => register.History.Operations)
            .Where(operation => !operation.IsPending && operation.Client.StartsWith(Workload.ClientPrefix, StringComparison.Ordinal))
            .ToLookup(operation => ColumnOf(operation.ReturnedAt!.Value), operation => operation.ReturnedAt!.Value - operation.CalledAt);
        var busy = latencies.Select(column => column.Key).Order().ToList();
        var columns = busy.Count == 0 ? [] : Enumerable.Range(busy[0], busy[^1] - busy[0] + 1);
        var rates = columns.Select(column => (column * _column, latencies[column].Count() / _column.TotalSeconds));

        // The lines have a gap where there was no answer.
        var stretches = busy.Index().GroupBy(column => column.Item - column.Index, column => column.Item).ToList();
        Line[] lines = [.. Percentile("median", 0.5), .. Percentile("slowest", 1)];
        var answered = new Line("answered", [.. rates]);
        return chart.Draw("Latency (ms)", lines, isLogarithmic: true) + chart.Draw("Requests per second", [answered]);

        IEnumerable<Line> Percentile(string name, double share) =>
            stretches.Select(stretch => new Line(name, [.. stretch.Select(column => (column * _column, At(latencies[column], share)))]));

        static double At(IEnumerable<TimeSpan> times, double share) =>
            times.Order().ElementAt((int)((times.Count() - 1) * share)).TotalMilliseconds;
    }

    /// <summary>Each process has its own line. The application comes last, so that a node has one color in all charts.</summary>
    private List<Line> LinesOf(Resource resource) =>
    [
        .. usage.Samples
            .Where(sample => resource.Of(sample) is not null)
            .GroupBy(sample => (sample.Owner, sample.Process))
            .OrderBy(process => process.Key.Owner == Usage.Application)
            .Select(process => new Line(
                process.Key.Owner,
                [.. process.DistinctBy(sample => ColumnOf(sample.At)).Select(sample => (sample.At, resource.Of(sample)!.Value))])),
    ];

    private int ColumnOf(TimeSpan time) => (int)(time / _column);
}
