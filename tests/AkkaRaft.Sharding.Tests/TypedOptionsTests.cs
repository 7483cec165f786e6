using AkkaRaft.Hosting;
using Microsoft.Extensions.Configuration;

namespace AkkaRaft.Sharding.Tests;

public sealed class TypedOptionsTests
{
    [Fact]
    public void A_region_and_a_proxy_refuse_a_duration_that_the_binder_would_take_for_days()
    {
        var configuration = new ConfigurationBuilder().AddCommandLine(["Region:ReplaceAfter=10", "Proxy:MaxCommandDelay=1"]).Build();

        var ofRegion = Assert.Throws<RaftStartException>(() => configuration.Bind("Region", new RaftRegionOptions()));
        var ofProxy = Assert.Throws<RaftStartException>(() => configuration.Bind("Proxy", new RaftRegionProxyOptions()));

        Assert.StartsWith("Region:ReplaceAfter is '10'", ofRegion.Message);
        Assert.StartsWith("Proxy:MaxCommandDelay is '1'", ofProxy.Message);
    }
}
