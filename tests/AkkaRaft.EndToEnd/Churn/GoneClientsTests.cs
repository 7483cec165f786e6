using System.Diagnostics;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Churn;

/// <summary>Regression: each plain Akka client that had gone left 11 kB and a timer in the node for two days.</summary>
[Collection(nameof(GoneClientsTests))]
[CollectionDefinition(nameof(GoneClientsTests), DisableParallelization = true)]
[Trait("Lane", "nightly-gone-clients")]
public sealed class GoneClientsTests(ITestOutputHelper output)
{
    private const int Clients = 10_000;
    private const int SteadyClients = 16;
    private const int SteadyAsks = 256;
    private const int RealClients = 3;
    private const double Tolerance = 1.1;

    /// <summary>Each thread of Akka.Remote caches its last 1,024 paths. They take this much more if each has another address.</summary>
    private const int PathCacheBytes = 600_000;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    /// <summary>The time over which the idle CPU is measured.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(20);

    /// <remarks>The nodes of a row wait together.</remarks>
    [Theory]
    [InlineData(Deployment.Program)]
    [InlineData(Deployment.HostWithTls)]
    [InlineData(Deployment.Host, Deployment.Plain, Deployment.Region)]
    public async Task Within_five_minutes_of_ten_thousand_clients_a_node_is_like_a_fresh_one(params Deployment[] kinds)
    {
        using var authority = new TestAuthority("the CA");
        using var tls = new TestTls(authority).WithClientRole();

        await Task.WhenAll(kinds.Select(kind => CompareAsync(kind, tls)));
    }

    private async Task CompareAsync(Deployment kind, TestTls tls)
    {
        await using var fresh = new LoneNode(kind, tls);
        await using var used = new LoneNode(kind, tls);

        // The first clients load code, and fill what all share. DotNetty takes 16 MiB for each of its threads.
        await Task.WhenAll(fresh.PassSystemAsync(), used.PassSystemAsync());
        await Task.WhenAll(fresh.PassOnWireAsync(SteadyClients, SteadyAsks), used.PassOnWireAsync(SteadyClients, SteadyAsks));
        output.WriteLine($"{kind} after its first clients: {await used.MeasureAsync()}");
        for (var client = 0; client < RealClients; client++)
        {
            await used.PassSystemAsync();
        }

        output.WriteLine($"{kind} after {RealClients} more real ones: {await used.MeasureAsync()}");
        await used.PassOnWireAsync(Clients);

        var waited = Stopwatch.StartNew();
        output.WriteLine($"{kind} after {Clients} more: {await used.MeasureAsync()}");

        // The same last clients give both nodes the same cached paths. In a host with TLS, they reach only some of the pool's threads.
        // Up to two have kept their caches.
        var cacheBytes = kind == Deployment.HostWithTls ? 2 * PathCacheBytes : 0;
        await Task.WhenAll(fresh.PassOnWireAsync(SteadyClients, SteadyAsks), used.PassOnWireAsync(SteadyClients, SteadyAsks));
        var before = await Task.WhenAll(fresh.MeasureAsync(), used.MeasureAsync());
        while (true)
        {
            await Task.Delay(Window);
            var after = await Task.WhenAll(fresh.MeasureAsync(), used.MeasureAsync());
            var cpu = after.Zip(before, (end, start) => (end.CpuBefore - start.CpuAfter) / Window).ToList();
            var report = $"{kind} after {waited.Elapsed.TotalSeconds:0} s: {after[1]}, CPU {cpu[1]:P2}. Fresh: {after[0]}, {cpu[0]:P2}";
            output.WriteLine(report);
            if (after[1].HeapBytes - cacheBytes <= Tolerance * after[0].HeapBytes && cpu[1] <= Tolerance * cpu[0])
            {
                return;
            }

            Assert.True(waited.Elapsed + Window <= Deadline, report);
            before = after;
        }
    }
}
