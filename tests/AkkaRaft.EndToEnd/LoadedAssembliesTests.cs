using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd;

/// <summary>A process loads only the assemblies that it uses, so nothing else slows its start.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class LoadedAssembliesTests
{
    [Fact]
    public async Task A_node_that_is_asked_for_neither_discovery_nor_HTTP_nor_telemetry_loads_nothing_of_them()
    {
        await using var cluster = TestCluster.Start(nodes: 1);
        await cluster.SetAsync("a", "b");

        var mapped = await File.ReadAllTextAsync($"/proc/{cluster.ProcessId(0)}/maps");

        Assert.Contains("/Akka.Remote.dll", mapped);
        Assert.DoesNotContain("/Akka.Cluster.dll", mapped);
        Assert.DoesNotContain("/Microsoft.AspNetCore", mapped);
        Assert.DoesNotContain("/OpenTelemetry", mapped);
    }
}
