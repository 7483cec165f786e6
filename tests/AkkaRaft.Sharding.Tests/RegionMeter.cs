using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Listens to the metrics of some nodes. Those of other tests come from the same process.</summary>
internal sealed class RegionMeter : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<Series, long> _values = new();
    private readonly string[] _nodes;

    /// <param name="nodes">The ids of the nodes.</param>
    public RegionMeter(params string[] nodes)
    {
        _nodes = nodes;
        _listener.InstrumentPublished = (instrument, listener) => listener.EnableMeasurementEvents(instrument);
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.Start();
    }

    public static async Task<RegionMeter> OfAsync(RegionCluster cluster, params int[] nodes) =>
        new(await Task.WhenAll(nodes.Select(cluster.IdOfAsync)));

    public IReadOnlyList<string> Instruments()
    {
        _listener.RecordObservableInstruments();
        return [.. _values.Keys.Select(series => series.Instrument).Distinct()];
    }

    /// <summary>Adds up an instrument's series on all nodes, or only those whose last attribute has a value.</summary>
    public long Sum(string instrument, string? attribute = null)
    {
        _listener.RecordObservableInstruments();
        return _values.Where(pair => pair.Key.Instrument == instrument && (attribute is null || pair.Key.Attribute == attribute))
            .Sum(pair => pair.Value);
    }

    public void Dispose() => _listener.Dispose();

    private void Record(Instrument instrument, long value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        if (tags is [_, { Value: string node }, ..] && _nodes.Contains(node))
        {
            var series = new Series(instrument.Name, node, $"{tags[^1].Value}");
            _values.AddOrUpdate(series, value, (_, before) => instrument.IsObservable ? value : before + value);
        }
    }

    private sealed record Series(string Instrument, string Node, string Attribute);
}
