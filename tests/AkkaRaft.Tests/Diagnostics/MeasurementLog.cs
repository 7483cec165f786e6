using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace AkkaRaft.Tests.Diagnostics;

/// <summary>What the servers of one cluster measure.</summary>
internal sealed class MeasurementLog : IDisposable
{
    private readonly string _clusterId;
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<Measured> _all = new();

    public MeasurementLog(string clusterId)
    {
        _clusterId = clusterId;
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == RaftDiagnostics.MeterName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Note(instrument, value, tags));
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Note(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Note(instrument, value, tags));
        _listener.Start();
    }

    /// <summary>The measurements of an instrument, optionally only those of one server.</summary>
    public IReadOnlyList<Measured> Of(string instrument, string? server = null) =>
        [.. _all.Where(each => each.Instrument == instrument && (server is null || each["raft.server.id"] == server))];

    /// <summary>The sum of those measurements.</summary>
    public double Sum(string instrument, string? server = null) => Of(instrument, server).Sum(each => each.Value);

    /// <summary>The current values of the observable instruments.</summary>
    public IReadOnlyList<Measured> Observe(string instrument)
    {
        var before = Of(instrument).Count;
        _listener.RecordObservableInstruments();
        return [.. Of(instrument).Skip(before)];
    }

    public void Dispose() => _listener.Dispose();

    private void Note(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var attributes = tags.ToArray().ToDictionary(tag => tag.Key, tag => tag.Value?.ToString() ?? "");
        if (attributes.GetValueOrDefault("raft.cluster.id") == _clusterId)
        {
            _all.Enqueue(new Measured(instrument.Name, value, attributes));
        }
    }
}

/// <summary>One measurement.</summary>
internal sealed record Measured(string Instrument, double Value, IReadOnlyDictionary<string, string> Attributes)
{
    public string this[string attribute] => Attributes.GetValueOrDefault(attribute, "");
}
