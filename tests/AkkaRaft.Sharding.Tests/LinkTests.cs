using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>The nodes of a region find each other with or without TLS.</summary>
[Trait("Lane", "ci")]
public sealed class LinkTests : IAsyncLifetime, IDisposable
{
    private readonly TestAuthority _authority = new("authority");
    private readonly RegionCluster _cluster = new(groups: 2);
    private readonly TestTls _tls;

    public LinkTests() => _tls = new TestTls(_authority);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose()
    {
        _tls.Dispose();
        _authority.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_region_keeps_its_data_when_TLS_is_turned_on_or_off(bool beginsWithTls)
    {
        UseTls(beginsWithTls);
        await _cluster.StartAsync(1, 2, 3);
        await _cluster.DepositEverywhereAsync(1, amount: 5);
        await _cluster.KillAsync(1, 2, 3);

        // Without Akka.Cluster, the nodes have only the addresses in the placement.
        UseTls(!beginsWithTls);
        _cluster.Joins = false;
        await _cluster.StartAsync(1, 2);

        Assert.Equal([5m, 5m], await _cluster.BalancesAsync(2));

        // The placement still has the former protocol for the node that is down.
        var absent = AddressOf(1).WithPort(_cluster.Hosts.PortOf(3));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => _cluster[1].RemoveNodeAsync($"{absent}"));
        Assert.StartsWith("Only 2 nodes would remain", refusal.Message);
    }

    private Address AddressOf(int node) => Cluster.Get(_cluster.SystemOf(node)).SelfAddress;

    private void UseTls(bool isOn) => _cluster.ConfigureAkka = isOn ? WithTls : _ => { };

    private void WithTls(AkkaConfigurationBuilder akka) =>
        akka.WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("node1.pem"), _tls.FileOf("node1.key"));
}
