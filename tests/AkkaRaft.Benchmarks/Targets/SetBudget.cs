using System.Globalization;

namespace AkkaRaft.Benchmarks.Targets;

/// <summary>Mean durations of the stages of a set, in microseconds.</summary>
/// <param name="Total">As the client sees it.</param>
/// <param name="Commit">From the arrival at the leader to the commit.</param>
/// <param name="Journal">A journal write. The nodes write in parallel, so this is the mean of all of them.</param>
/// <param name="Apply">From the commit until the leader has applied the entry.</param>
/// <param name="Sync">A bare write and fdatasync.</param>
/// <param name="RoundTrip">A bare loopback round trip.</param>
internal sealed record SetBudget(double Total, double Commit, double Journal, double Apply, double Sync, double RoundTrip);

/// <summary>The Prometheus pages of all nodes at one moment.</summary>
internal sealed class MetricPages(string[] pages)
{
    // The exporter caches its page for 300 ms.
    private static readonly TimeSpan CacheExpiry = TimeSpan.FromMilliseconds(350);

    public static async Task<MetricPages> ReadAsync(IEnumerable<int> ports, CancellationToken cancellation)
    {
        await Task.Delay(CacheExpiry, cancellation);
        using var http = new HttpClient();
        return new(await Task.WhenAll(ports.Select(port => http.GetStringAsync($"http://127.0.0.1:{port}/metrics", cancellation))));
    }

    /// <summary>The mean in microseconds of what a histogram has recorded since an earlier moment, on one node or on all.</summary>
    public double MeanSince(MetricPages before, string histogram, int? node = null)
    {
        return Growth($"{histogram}_seconds_count") is > 0 and var count
            ? 1e6 * Growth($"{histogram}_seconds_sum") / count
            : throw new BenchmarkException($"The histogram {histogram} has recorded nothing.");

        double Growth(string series) => Total(series, node) - before.Total(series, node);
    }

    // A line is `series{labels} value [timestamp]`.
    private double Total(string series, int? node) => (node is { } one ? [pages[one]] : pages)
        .SelectMany(page => page.Split('\n'))
        .Where(line => line.StartsWith(series + "{", StringComparison.Ordinal))
        .Sum(line => double.Parse(line[line.LastIndexOf('}')..].Split(' ')[1], CultureInfo.InvariantCulture));
}
