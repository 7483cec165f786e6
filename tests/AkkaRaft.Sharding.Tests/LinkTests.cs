using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding.Hosting;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Testing;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests;

/// <summary>The nodes of a region find each other with or without TLS, however late a handshake is.</summary>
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
    [Trait("Lane", "ci")]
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

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_message_in_another_version_is_ignored_with_an_error()
    {
        await _cluster.StartAsync(1, 2, 3);
        var message =
            new LinkMessage(new Proto.Envelope { Version = RegionSerializer.Format - 1, From = 7, Heartbeat = new Proto.Heartbeat() });

        _cluster.SystemOf(1).ActorSelection(_cluster[1].Actor.Path / RegionActor.NodeName).Tell(message);

        await _cluster.AwaitLogAsync($"it uses version {RegionSerializer.Format - 1} of the messages");
    }

    [Theory]
    [Trait("Lane", "nightly-applications")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_joins_its_seed_node_although_a_handshake_that_had_timed_out_arrived_after_all(bool usesTls)
    {
        using var proxy = new HandshakeProxy(_cluster.Hosts.PortOf(1)) { HoldsFirst = true, UsesTls = usesTls };
        UseTls(usesTls);
        _cluster.Hocon = proxy.Hocon;
        await _cluster.LaunchAsync(1);
        _cluster.Joins = false;
        _cluster.Hocon = "akka.remote.dot-netty.tcp.connection-timeout = 2s";
        await _cluster.LaunchAsync(2);
        await Eventually.IsTrueAsync("the second connection to work", () => AnswersAsync(_cluster.SystemOf(2), AddressOf(1)));
        proxy.Release();
        await proxy.Delivered;

        Cluster.Get(_cluster.SystemOf(2)).Join(AddressOf(1));
        _cluster.Joins = true;
        await _cluster.StartAsync(3);

        Assert.Equal([1m, 1m], await _cluster.DepositEverywhereAsync(2));
    }

    [Fact]
    [Trait("Lane", "nightly-applications")]
    public async Task A_region_forms_although_every_handshake_takes_four_seconds()
    {
        HandshakeProxy ProxyOf(int node) => new(_cluster.Hosts.PortOf(node)) { Latency = TimeSpan.FromSeconds(4) };
        using var first = ProxyOf(1);
        using var second = ProxyOf(2);
        using var third = ProxyOf(3);

        foreach (var (node, proxy) in new[] { (1, first), (2, second), (3, third) })
        {
            _cluster.Hocon = proxy.Hocon;
            await _cluster.LaunchAsync(node);
        }

        await _cluster.AwaitAsync(1, "three nodes", status => status.Nodes.Count == 3);
        Assert.Equal([1m, 1m], await _cluster.DepositEverywhereAsync(1));
    }

    private static async Task<bool> AnswersAsync(ActorSystem system, Address node)
    {
        Task answer = system.ActorSelection($"{node}/user").ResolveOne(TimeSpan.FromSeconds(1));
        await answer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer.IsCompletedSuccessfully;
    }

    private Address AddressOf(int node) => Cluster.Get(_cluster.SystemOf(node)).SelfAddress;

    private void UseTls(bool isOn) => _cluster.ConfigureAkka = isOn ? WithTls : _ => { };

    private void WithTls(AkkaConfigurationBuilder akka) =>
        akka.WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("node1.pem"), _tls.FileOf("node1.key"));
}
