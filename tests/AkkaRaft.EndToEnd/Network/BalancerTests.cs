using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;

namespace AkkaRaft.EndToEnd.Network;

/// <summary>A client that reaches three processes only through a TCP balancer.</summary>
[Trait("Lane", "nightly-network")]
public sealed class BalancerTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = TestCluster.Start(new TestClusterOptions { WithNetwork = true });

    public Task InitializeAsync() => _cluster.SetAsync("key", "before");

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(RaftRole.Leader)]
    [InlineData(RaftRole.Follower)]
    public async Task A_client_writes_again_after_the_node_behind_its_connection_is_isolated(RaftRole role)
    {
        var node = await FindAsync(role);
        using var balancer = OnlyWayTo(node);
        await using var client = Connect(balancer);
        await client.KeyValue.SetAsync("key", "through the balancer");

        Isolate(node, balancer);

        await client.KeyValue.SetAsync("key", "after");
        Assert.Equal("after", (await client.KeyValue.GetAsync("key"))?.Value);
    }

    [Fact]
    public async Task A_watch_goes_on_after_the_node_behind_its_connection_is_isolated()
    {
        var node = await FindAsync(RaftRole.Follower);
        using var balancer = OnlyWayTo(node);
        await using var watcher = Connect(balancer);
        using var deadline = new CancellationTokenSource(Eventually.Timeout);
        var written = await watcher.KeyValue.SetAsync("key", "through the balancer");
        var next = watcher.KeyValue.WatchAsync("key", written.Revision + 1, deadline.Token).FirstAsync().AsTask();

        // The answer to this read shows that the earlier query has reached the leader.
        await watcher.KeyValue.GetAsync("key");
        Isolate(node, balancer);
        await using var writer = Connect(balancer);
        await writer.KeyValue.SetAsync("key", "after");

        Assert.Equal("after", (await next).Entry.Value);
    }

    [Fact]
    public async Task A_selection_writes_again_once_the_balancer_closes_its_connections_to_the_isolated_node()
    {
        var node = await FindAsync(RaftRole.Follower);
        using var balancer = OnlyWayTo(node);
        await using var client = Connect(balancer);
        var server = client.Client.System.ActorSelection($"{AddressOf(balancer)}/user/raft");
        await WritesAsync();

        Isolate(node, balancer);
        balancer.MoveTo(NextPortAfter(node));

        await WritesAsync();

        Task WritesAsync() => Eventually.IsTrueAsync("a write", async () =>
        {
            var reply = server.Ask(new Raft.Propose(new SetKey("key", "value")), TimeSpan.FromSeconds(3));
            await Task.WhenAny(reply);
            return reply is { IsCompletedSuccessfully: true, Result: Raft.Committed };
        });
    }

    private Address AddressOf(ForwardedPort balancer) => Address.Parse(_cluster.Contacts[0]).WithPort(balancer.Port);

    private int NextPortAfter(int node) => _cluster.ListeningPorts[(node + 1) % _cluster.Nodes.Count];

    private ClusterConnection Connect(ForwardedPort balancer) =>
        ClusterConnection.Start([$"{AddressOf(balancer)}"], TimeSpan.FromSeconds(30));

    private async Task<int> FindAsync(RaftRole role)
    {
        var statuses = await Task.WhenAll(_cluster.Contacts.Select(contact => _cluster.Client.StatusAsync(contact)));
        return Array.FindIndex(statuses, status => status.Role == role);
    }

    private ForwardedPort OnlyWayTo(int node)
    {
        _cluster.Network.Part([TestNetwork.Client], [.. _cluster.Nodes.Select(each => each.Name)]);
        return new ForwardedPort(_cluster.ListeningPorts[node]);
    }

    private void Isolate(int node, ForwardedPort balancer)
    {
        var name = _cluster.Nodes[node].Name;
        _cluster.Network.Part([name], [.. _cluster.Nodes.Select(each => each.Name).Except([name])]);
        balancer.Redirect(NextPortAfter(node));
    }
}
