using System.Net;
using System.Text;

namespace AkkaRaft.Soak.Report;

/// <summary>A line of a chart. Lines with the same name have the same color.</summary>
internal sealed record Line(string Name, IReadOnlyList<(TimeSpan At, double Value)> Points);

/// <summary>Draws SVG charts that all have the same time axis.</summary>
internal sealed class Chart(TimeSpan length, IReadOnlyList<Period> periods)
{
    private const int Left = 150;
    private const int Width = 1000;
    private const int Right = 20;
    private const int Top = 8;
    private const int Height = 130;
    private const int RowHeight = 14;
    private const int AxisHeight = 22;

    /// <summary>Okabe and Ito's colors, which most color-blind people can tell apart.</summary>
    private static readonly string[] Colors = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#555555"];

    /// <summary>Draws a row for each kind of fault.</summary>
    public string DrawFaults()
    {
        var kinds = periods.Select(period => period.Kind).Distinct().ToList();
        var body = new StringBuilder();
        foreach (var (row, kind) in kinds.Index())
        {
            var y = Top + (row * RowHeight);
            body.Append($"<line x1='{Left}' x2='{Left + Width}' y1='{y + (RowHeight / 2)}' y2='{y + (RowHeight / 2)}' class='grid'/>");
            body.Append($"<text x='{Left - 8}' y='{y + RowHeight - 3}' text-anchor='end'>{kind}</text>");
            body.AppendJoin("", periods.Where(period => period.Kind == kind).Select(period => Bar(period, y + 2, RowHeight - 4, "fault")));
        }

        return Frame("Faults", "", kinds.Count * RowHeight, body);
    }

    /// <summary>Draws lines in front of the times of the faults.</summary>
    public string Draw(string title, IReadOnlyList<Line> lines, bool isLogarithmic = false)
    {
        var highest = lines.SelectMany(line => line.Points).Select(point => point.Value).Append(2).Max();
        var ticks = isLogarithmic ? PowersOfTenUpTo(highest) : StepsUpTo(highest);
        var body = new StringBuilder().AppendJoin("", periods.Select(period => Bar(period, Top, Height, "shade")));
        foreach (var tick in ticks)
        {
            body.Append($"<line x1='{Left}' x2='{Left + Width}' y1='{Y(tick):0.#}' y2='{Y(tick):0.#}' class='grid'/>");
            body.Append($"<text x='{Left - 8}' y='{Y(tick) + 4:0.#}' text-anchor='end'>{tick:#,0.#}</text>");
        }

        var names = lines.Select(line => line.Name).Distinct().ToList();
        foreach (var line in lines)
        {
            // A round cap makes a dot of a line with one point.
            var points = line.Points.Take(1).Concat(line.Points).Select(point => $"{X(point.At):0.#},{Y(point.Value):0.#}");
            body.Append($"<polyline stroke='{ColorOf(line.Name)}' points='{string.Join(' ', points)}'>");
            body.Append($"<title>{line.Name}</title></polyline>");
        }

        var legend = names.Select(name => $"<span><i style='background:{ColorOf(name)}'></i>{name}</span>");
        return Frame(title, string.Concat(legend), Height, body);

        string ColorOf(string name) => Colors[names.IndexOf(name) % Colors.Length];

        double Y(double value) => Top + (Height * (1 - (isLogarithmic ? Math.Log(Math.Max(value, 1), ticks[^1]) : value / ticks[^1])));
    }

    private static double[] PowersOfTenUpTo(double highest) =>
        [.. Enumerable.Range(0, (int)Math.Ceiling(Math.Log10(highest)) + 1).Select(power => Math.Pow(10, power))];

    private static double[] StepsUpTo(double highest)
    {
        var magnitude = Math.Pow(10, Math.Floor(Math.Log10(highest / 5)));
        var step = magnitude * Array.Find([1, 2, 5, 10], factor => highest / (factor * magnitude) <= 5);
        return [.. Enumerable.Range(0, (int)Math.Ceiling(highest / step) + 1).Select(count => count * step)];
    }

    private double X(TimeSpan time) => Left + (Width * (time / length));

    private string Bar(Period period, int y, int height, string style) =>
        $"<rect x='{X(period.Start):0.#}' width='{Math.Max(1.5, X(period.End) - X(period.Start)):0.#}' y='{y}' height='{height}'"
        + $" class='{style}'><title>{RunLog.Format(period.Start)} {WebUtility.HtmlEncode(period.Text)}</title></rect>";

    private string Frame(string title, string legend, int height, StringBuilder body)
    {
        int[] steps = [10, 30, 60, 120, 300, 600, 1800, 3600];
        var step = TimeSpan.FromSeconds(steps.FirstOrDefault(seconds => length.TotalSeconds / seconds <= 14, 3600 * (length.Days + 1) * 2));
        for (var time = TimeSpan.Zero; time <= length; time += step)
        {
            body.Append($"<line x1='{X(time):0.#}' x2='{X(time):0.#}' y1='{Top}' y2='{Top + height + 4}' class='grid'/>");
            body.Append($"<text x='{X(time):0.#}' y='{Top + height + 17}' text-anchor='middle'>{RunLog.Format(time)[..^4]}</text>");
        }

        return $"<h2>{title}</h2><p class='legend'>{legend}</p>"
            + $"<svg role='img' aria-label='{title}' viewBox='0 0 {Left + Width + Right} {Top + height + AxisHeight}'>{body}</svg>\n";
    }
}
