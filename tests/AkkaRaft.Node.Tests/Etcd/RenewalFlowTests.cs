using AkkaRaft.Etcd.Services;
using AkkaRaft.KeyValue.Client;

namespace AkkaRaft.Node.Tests.Etcd;

public sealed class RenewalFlowTests
{
    [Fact]
    public void A_connection_that_floods_has_a_flow_of_its_own_until_it_is_quiet_again()
    {
        var flooding = new RenewalFlow();

        var flows = Enumerable.Range(0, 1000).Select(now => flooding.NextFlow(now)).ToList();

        Assert.Equal(SharedRenewals.MaxLeases, flows.Count(flow => flow == RenewalFlow.OfQuietConnections));
        Assert.Equal(2, flows.Distinct().Count());
        Assert.Equal(RenewalFlow.OfQuietConnections, flooding.NextFlow(now: 1000));
    }

    [Fact]
    public void A_quiet_connection_never_gets_a_flow_of_its_own()
    {
        var quiet = new RenewalFlow();

        Assert.All(Enumerable.Range(0, 1000), step => Assert.Equal(RenewalFlow.OfQuietConnections, quiet.NextFlow(now: 10 * step)));
    }
}
