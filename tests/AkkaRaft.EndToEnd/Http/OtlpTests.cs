using System.Diagnostics;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Http;

/// <summary>What a node sends to a collector.</summary>
[Trait("Lane", "nightly-dashboard")]
public sealed class OtlpTests
{
    [Fact]
    public async Task A_node_sends_its_metrics_and_the_spans_of_a_client_that_records_a_trace()
    {
        var port = Ports.Free(1)[0];
        await using var collector = await Collector.StartAsync(port);
        await using var cluster = TestCluster.Start(nodes: 1, overrides: $"akkaraft.otlp.endpoint = \"http://127.0.0.1:{port}\"\n");
        using var caller = new Activity("caller").SetIdFormat(ActivityIdFormat.W3C);
        caller.ActivityTraceFlags = ActivityTraceFlags.Recorded;
        caller.Start();
        await cluster.SetAsync("a", "b");
        var trace = Convert.FromHexString(caller.TraceId.ToHexString());

        // The node flushes its telemetry when it stops, at the latest.
        await cluster.StopAsync(0);

        Assert.True(collector.Has("MetricsService/Export", "raft.proposal.commit.duration"u8), cluster.LastLines(0));
        Assert.True(collector.Has("TraceService/Export", trace), cluster.LastLines(0));
        Assert.True(collector.Has("TraceService/Export", "raft.replicate"u8));
    }
}
