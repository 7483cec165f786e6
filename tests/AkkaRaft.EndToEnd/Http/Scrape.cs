using System.Globalization;
using System.Text.RegularExpressions;

namespace AkkaRaft.EndToEnd.Http;

/// <summary>A node's response to a scrape, parsed as Prometheus' text format.</summary>
internal sealed partial class Scrape
{
    private readonly List<Sample> _samples = [];

    public Scrape(string text)
    {
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => !line.StartsWith('#')))
        {
            var match = SamplePattern().Match(line);
            Assert.True(match.Success, $"This is no sample: {line}");
            var labels = LabelPattern().Matches(match.Groups["labels"].Value)
                .ToDictionary(label => label.Groups["name"].Value, label => label.Groups["value"].Value);
            _samples.Add(new Sample(
                match.Groups["name"].Value, labels, double.Parse(match.Groups["value"].Value.Replace("+Inf", "∞"), CultureInfo.InvariantCulture)));
        }
    }

    /// <summary>The names of all samples and labels.</summary>
    public IEnumerable<string> Names => _samples.SelectMany(sample => sample.Labels.Keys.Prepend(sample.Name)).Distinct();

    /// <summary>The sum of the samples with this name, filtered by a label if one is given.</summary>
    public double Sum(string name, string label = "", string value = "") => _samples
        .Where(sample => sample.Name == name && (label.Length == 0 || sample.Labels.GetValueOrDefault(label) == value))
        .Sum(sample => sample.Value);

    public static async Task<Scrape> OfAsync(HttpClient http, int port) =>
        new(await http.GetStringAsync($"http://127.0.0.1:{port}/metrics"));

    [GeneratedRegex("""^(?<name>[a-zA-Z_:][\w:]*)(\{(?<labels>.*)\})? (?<value>\S+)( \d+)?$""")]
    private static partial Regex SamplePattern();

    [GeneratedRegex("""(?<name>\w+)="(?<value>(\\.|[^"\\])*)",?""")]
    private static partial Regex LabelPattern();

    private sealed record Sample(string Name, IReadOnlyDictionary<string, string> Labels, double Value);
}
