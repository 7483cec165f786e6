using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>Clients that know only a forwarded port. It leads to a follower, because only the first node may lead.</summary>
[Trait("Lane", "nightly-network")]
public sealed class ForwardedPortTests : IAsyncLifetime, IDisposable
{
    private const string Operator = "client";

    private readonly TestSystems _systems = new();
    private readonly IReadOnlyList<int> _ports = Ports.Free(3);
    private readonly List<ActorSystem> _nodes = [];
    private readonly TaskCompletionSource _waits = new();
    private readonly ForwardedPort _port;

    public ForwardedPortTests() => _port = new ForwardedPort(_ports[1]);

    private Address Leader => TestSystems.AddressOf(_nodes[0]);

    private Address Alias => Leader.WithPort(_port.Port);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _systems.StopAsync();

    public void Dispose()
    {
        _port.Dispose();
        _systems.Dispose();
    }

    [Theory]
    [InlineData(Io.Akka, Io.Loop, null)]
    [InlineData(Io.Akka, Io.Sockets, Operator)]
    [InlineData(Io.Sockets, Io.Sockets, TestTls.App)]
    public async Task A_client_a_selection_and_a_resolved_reference_all_work(Io ofClient, Io ofNodes, string? certificate)
    {
        await StartAsync(ofNodes, hasTls: certificate is not null);
        using var client = Connect(certificate, ofClient);
        var selection = client.System.ActorSelection($"{Alias}/user/raft");

        Assert.Equal(1, (await client.ProposeAsync<long>(1L)).Result);
        Assert.Equal(2L, (await selection.Ask<Raft.Committed>(new Raft.Propose(1L), Eventually.Timeout)).Result);
        var server = await selection.ResolveOne(Eventually.Timeout);
        Assert.Equal(Alias, server.Path.Address);

        // Akka stops reading a system's first connection if it sees a second one.
        await client.System.ActorSelection($"{Leader.WithPort(_ports[1])}/user/raft").ResolveOne(Eventually.Timeout);
        Assert.Equal(3L, (await server.Ask<Raft.Committed>(new Raft.Propose(1L), Eventually.Timeout)).Result);
    }

    [Fact]
    public async Task Commands_apply_once_while_a_balancer_moves_the_connection()
    {
        await StartAsync();
        using var client = Connect(TestTls.App);
        List<Task<long>> results = [];

        foreach (var port in _ports.Concat(_ports))
        {
            results.AddRange(Enumerable.Range(0, 50).Select(async _ => (await client.ProposeAsync<long>(1L)).Result));
            await results[^50];
            _port.MoveTo(port);
        }

        Assert.Equal(Enumerable.Range(1, 300).Select(sum => (long)sum), (await Task.WhenAll(results)).Order());
    }

    [Fact]
    public async Task A_client_cannot_choose_its_role_or_make_the_gateway_dial_an_unknown_node()
    {
        await StartAsync();
        using var client = Connect(TestTls.App);
        using var unknown = new TcpListener(IPAddress.Loopback, Ports.Free(1)[0]);
        unknown.Start();
        await client.ProposeAsync(1L);
        var relay = Relay.At(Alias, client.System);
        var request = new Relayed($"{Leader}/user/raft", new ReadLogRequest(new LogIndex(1), new LogIndex(1)));

        var forged = relay.Ask(request with { Caller = $"{Leader}/user/anyone" }, Eventually.Timeout);
        relay.Tell(request with { Server = $"{Leader.WithPort(((IPEndPoint)unknown.LocalEndpoint).Port)}/user/raft" });
        var answer = await relay.Ask<Relayed>(request, Eventually.Timeout);

        Assert.Equal(ClientPermissions.Denied, Assert.IsType<StatusAnswer>(answer.Message).Refusal);
        await _systems.WarnsAsync("refused", "with the certificate CN=app, through 127.0.0.1");
        Assert.False(forged.IsCompleted || unknown.Pending());
    }

    [Fact]
    public async Task The_relay_drops_what_would_close_a_link_between_members_and_expands_no_wildcard()
    {
        await StartAsync();
        using var client = Connect(TestTls.App);
        await client.ProposeAsync(1L);
        var relay = Relay.At(Alias, client.System);
        var region = _nodes[1].ActorOf(Parent("node", Parent("1", Props.Create(() => new Replica()))), "raft-region");
        ClientPermissions.Of(_nodes[1]).Open(region);
        await region.Ask("wait for the children", Eventually.Timeout);
        var path = $"{TestSystems.AddressOf(_nodes[1])}/user/raft-region/node/1";

        relay.Tell(new Relayed($"{Leader}/user/raft", new SaltRequest(new string('a', TestSystems.FrameBytes - 1000))));
        var expanded = relay.Ask(new Relayed($"{path}*", new GetStatus()), Eventually.Timeout);
        await relay.Ask<Relayed>(new Relayed(path, new GetStatus()), Eventually.Timeout);

        await _systems.WarnsAsync("Dropped a client's message");
        Assert.False(expanded.IsCompleted);
        Assert.DoesNotContain(_systems.Warnings, line => line.Contains("cannot be relayed"));

        static Props Parent(string name, Props child) => Props.Create(() => new ParentOf(name, child));
    }

    [Fact]
    public async Task A_waiting_query_is_sent_again_if_the_gateway_loses_its_connection_to_the_leader()
    {
        await StartAsync();
        using var client = Connect(TestTls.App);
        var waiting = client.QueryAsync<long>(1L);
        await _waits.Task.WaitAsync(Eventually.Timeout);
        await client.QueryAsync<long>(0L);

        // The leader drops its messages for the gateway until it may connect again.
        var gateway = TestSystems.AddressOf(_nodes[1]);
        var endpoints = new Endpoints((ExtendedActorSystem)_nodes[0]);
        endpoints.Close(gateway, endpoints.ReaderFor(gateway)!);
        await _nodes[0].ActorSelection("/user/raft").Ask<Raft.Committed>(new Raft.Propose(1L), Eventually.Timeout);

        Assert.Equal(1, await waiting);
    }

    [Fact]
    public async Task A_member_cannot_move_to_a_forwarded_port()
    {
        await StartAsync();
        using var client = Connect(Operator);

        var refusal = await Assert.ThrowsAsync<AdministrationRejectedException>(
            () => client.ChangeMembersAsync([new UpdateMember(new ServerId("node2"), $"{Alias}")]));

        Assert.EndsWith($"members need each node's own address: use {Leader.WithPort(_ports[1])}", refusal.Detail);
    }

    [Fact]
    public async Task A_member_that_reaches_a_different_node_than_it_dialed_says_so()
    {
        await StartAsync(listed: [_ports[0], _ports[1], _port.Port], count: 2);

        await _systems.WarnsAsync($"Cannot connect to 127.0.0.1:{_port.Port}: it leads to the node at 127.0.0.1:{_ports[1]}");
        await _systems.WarnsAsync($"refused a message for {Alias}", "members and proxies must use this node's own address");
    }

    [Theory]
    [InlineData(Io.Akka)]
    [InlineData(Io.Loop)]
    public async Task The_error_says_that_Akkas_own_transport_cannot_serve_a_forwarded_port(Io ofClient)
    {
        await StartAsync(Io.Akka, hasTls: false, count: 2);
        using var client = RaftClient.Create(_systems.Start("app", ofClient, null, "akka-raft.client.timeout = 500ms"), $"{Alias}");

        await Eventually.IsTrueAsync("the cause", async () =>
        {
            var failure = await Assert.ThrowsAsync<ProposalRejectedException>(() => client.ProposeAsync(1L));
            Assert.DoesNotContain("election", failure.Message);
            return failure.Message.Contains(DialResults.OwnTransport);
        });
    }

    private RaftClient Connect(string? certificate, Io io = Io.Sockets) =>
        RaftClient.Create(_systems.Start("app", io, certificate, "akka-raft.client.timeout = 60s"), $"{Alias}");

    private async Task StartAsync(Io io = Io.Sockets, bool hasTls = true, IReadOnlyList<int>? listed = null, int count = 3)
    {
        var protocol = hasTls ? "akka.ssl.tcp" : "akka.tcp";
        var members = (listed ?? _ports).Select((port, index) => $"node{index + 1} = \"{protocol}://node@127.0.0.1:{port}\"");
        for (var node = 1; node <= count; node++)
        {
            _nodes.Add(_systems.Start("node", io, hasTls ? $"node{node}" : null, $$"""
                akka.remote.dot-netty.tcp.port = {{_ports[node - 1]}}
                akka.persistence.journal.inmem.replay-filter.mode = fail
                akka-raft { cluster-id = test, server-id = node{{node}}, allow-volatile-journal = on, priority = {{(node == 1 ? 0 : -1)}} }
                akka-raft.members { {{string.Join(", ", members)}} }
                """));
            await Raft.WhenStarted(Raft.Start(_nodes[^1], () => new Sum(_waits)));
        }
    }

    private sealed class ParentOf : ReceiveActor
    {
        public ParentOf(string name, Props props)
        {
            var child = Context.ActorOf(props, name);
            ReceiveAny(child.Forward);
        }
    }

    /// <summary>Its first answer is of a kind that cannot be relayed.</summary>
    private sealed class Replica : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            Sender.Tell(new ListStateMachines());
            Sender.Tell(new Answers(new ServerId("1"), Term.Zero, []));
        }
    }

    /// <summary>A query waits until the sum has reached it.</summary>
    private sealed class Sum(TaskCompletionSource waits) : IStateMachine
    {
        private long _sum;

        public object? Apply(LogIndex index, object command) => _sum += (long)command;

        public object? Query(object query)
        {
            waits.TrySetResult();
            return _sum < (long)query ? BlockingQuery.Instance : _sum;
        }
    }
}
