using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>Processes of a region die while a proxy has 64 callers.</summary>
[Trait("Lane", "nightly-applications")]
public sealed class ProxyKillTests
{
    private const int Proxy = 4;

    [Fact]
    public async Task No_call_fails_and_none_is_applied_twice()
    {
        using var region = new RegionProcesses(groups: 64);
        await region.StartAsync(1, 2, 3);
        await region.StartProxyAsync(Proxy, contact: 1);
        var acknowledged = 0L;

        foreach (var victim in new[] { 1, 2 })
        {
            var load = region[Proxy].AskAsync<LoadResult>(new RunLoad(Callers: 64, Seconds: 8));
            await Eventually.IsTrueAsync("the load", async () => await region[Proxy].AskAsync<long>(new SumCounts()) > acknowledged);
            region.Kill(victim);

            var result = await load;
            acknowledged += result.Commands;
            Assert.Equal(0, result.Errors);
            Assert.Equal(acknowledged, await region[Proxy].AskAsync<long>(new SumCounts()));
            await region.StartAsync(victim);
        }
    }
}
