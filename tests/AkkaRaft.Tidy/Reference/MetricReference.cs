using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace AkkaRaft.Tidy.Reference;

/// <summary>Describes the instruments as a listener sees them.</summary>
internal static class MetricReference
{
    private const string RegionPrefix = "raft.region.";

    public static string OfServers() => TableOf(Instruments().Where(each => !each.Name.StartsWith(RegionPrefix)));

    public static string OfRegions() => TableOf(Instruments().Where(each => each.Name.StartsWith(RegionPrefix)));

    private static string TableOf(IEnumerable<Instrument> instruments) => Markdown.Table(
        ["Instrument", "Kind", "Unit", "Meaning"],
        instruments.Select(each => new[] { Markdown.Code(each.Name), KindOf(each), UnitOf(each), each.Description! }));

    private static string KindOf(Instrument instrument) =>
        instrument.GetType().Name.Split('`')[0].Replace("Observable", "").ToLowerInvariant();

    /// <summary>A unit in braces only names what is counted.</summary>
    private static string UnitOf(Instrument instrument) => instrument.Unit!.StartsWith('{') ? "" : instrument.Unit;

    private static List<Instrument> Instruments()
    {
        // Both classes are internal. Nothing is measured, so the region's instruments need no node.
        RuntimeHelpers.RunClassConstructor(Type.GetType("AkkaRaft.Diagnostics.RaftMetrics, AkkaRaft", throwOnError: true)!.TypeHandle);
        var regionMetrics = Type.GetType("AkkaRaft.Sharding.Node.RegionMetrics, AkkaRaft.Sharding", throwOnError: true)!;
        var constructor = regionMetrics.GetConstructors().Single();
        using var region = (IDisposable)constructor.Invoke(new object?[constructor.GetParameters().Length]);

        var published = new ConcurrentQueue<Instrument>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => published.Enqueue(instrument) };
        listener.Start();
        var ours = published.Where(each => each.Meter.Name == RaftDiagnostics.MeterName);
        return [.. ours.OrderBy(each => each.Name, StringComparer.Ordinal)];
    }
}
