using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Cluster;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>A node forgets the systems that have gone, and harms none that may still need its endpoint.</summary>
[Trait("Lane", "nightly-churn")]
public sealed class IdleEndpointsTests : IAsyncLifetime, IDisposable
{
    private const string Gated =
        """
        akka.remote.adapters.gate = "AkkaRaft.Transport.GatedTransport+Provider,AkkaRaft"
        akka.remote.dot-netty.tcp.applied-adapters = [gate]
        """;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly TestSystems _systems = new();
    private ActorSystem _node = null!;
    private int _clients;

    public static TheoryData<Io, string?, string> InspectedTransports => new()
    {
        { Io.Loop, null, "" },
        { Io.Sockets, "node1", "" },
        { Io.Akka, null, Gated },
    };

    private Address Node => TestSystems.AddressOf(_node);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _systems.StopAsync();

    public void Dispose() => _systems.Dispose();

    [Theory]
    [MemberData(nameof(InspectedTransports))]
    public async Task A_client_that_has_gone_is_forgotten_and_can_come_back(Io io, string? certificate, string hocon)
    {
        StartNode(io, certificate, hocon, maxKept: 16);
        var idle = await ConnectAsync(certificate);
        var reader = EndpointsOf(_node).ReaderFor(TestSystems.AddressOf(idle));

        var gone = await PassAsync(certificate);

        Assert.NotNull(reader);
        Assert.Equal(reader, EndpointsOf(_node).ReaderFor(TestSystems.AddressOf(idle)));
        await EchoAsync(gone, Node);
        await WatchAndStopAsync(watcher: gone, owner: _node);
    }

    [Theory]
    [MemberData(nameof(InspectedTransports))]
    public async Task Death_watches_work_in_both_directions_after_a_long_pause(Io io, string? certificate, string hocon)
    {
        StartNode(io, certificate, hocon, maxKept: 16);
        var watcher = await ConnectAsync(certificate);
        var watched = await ConnectAsync(certificate);
        await WatchAndStopAsync(watcher, owner: _node);
        await WatchAndStopAsync(watcher: _node, owner: watched);
        await DisconnectAsync(watcher);
        await DisconnectAsync(watched);

        await PassAsync(certificate);

        await WatchAndStopAsync(watcher, owner: _node);
        await WatchAndStopAsync(watcher: _node, owner: watched);
    }

    [Fact]
    public async Task With_Akkas_own_transport_only_the_latest_endpoints_stay()
    {
        StartNode(Io.Akka, certificate: null, hocon: "", maxKept: 1);
        var earlier = await ConnectAsync();
        var latest = await ConnectAsync();
        await WatchAndStopAsync(watcher: latest, owner: _node);
        await DisconnectAsync(earlier);

        // Only a sweep in between shows which one is later.
        var passing = await ConnectAsync();
        await DisconnectAsync(passing);
        await Eventually.IsTrueAsync("one endpoint to stop", () => !HasEndpoint(earlier) || !HasEndpoint(passing));
        await DisconnectAsync(latest);

        await Eventually.IsTrueAsync("both to stop", () => !HasEndpoint(earlier) && !HasEndpoint(passing));
        await WatchAndStopAsync(watcher: latest, owner: _node);
    }

    [Fact]
    public async Task A_member_of_the_Akka_Cluster_is_never_forgotten()
    {
        // In a large cluster, most pairs of members exchange no heartbeats.
        const string quiet =
            """
            akka.actor.provider = cluster
            akka.cluster { periodic-tasks-initial-delay = 1h, downing-provider-class = "" }
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            """;
        StartNode(Io.Akka, certificate: null, quiet, maxKept: 0);
        var member = _systems.Start(_node.Name, Io.Akka, certificate: null, quiet);
        Cluster.Get(_node).Join(Node);
        await Eventually.IsTrueAsync("the cluster to form", () => Cluster.Get(_node).State.Members.Count == 1);
        Cluster.Get(member).Join(Node);
        await Eventually.IsTrueAsync("the member to join", () => Cluster.Get(member).State.Members.Count == 2);
        await DisconnectAsync(member);

        await PassAsync();

        Assert.True(HasEndpoint(member));
    }

    [Theory]
    [InlineData(15, null)]
    [InlineData(16, 120.0)]
    [InlineData(255, 120.0)]
    [InlineData(256, 5.0)]
    public void The_more_endpoints_follow_the_sooner_one_with_sequence_numbers_stops(int followers, double? seconds)
    {
        var limits = IdleEndpoints.Limits.For(gate: TimeSpan.FromSeconds(5));

        Assert.Equal(seconds, limits.LifetimeOf(Use.Likely, followers)?.TotalSeconds);
    }

    private static Endpoints EndpointsOf(ActorSystem system) => new((ExtendedActorSystem)system);

    private static IActorRef StartEcho(ActorSystem system, string? name = null) =>
        system.ActorOf(actor => actor.ReceiveAny((message, context) => context.Sender.Tell(message)), name);

    private static async Task<IActorRef> EchoAsync(ActorSystem from, Address node, string name = "echo") =>
        await Eventually.GetAsync($"an answer from {node}", async () =>
        {
            var asking = from.ActorSelection($"{node}/user/{name}").Ask<ActorIdentity>(new Identify(null), TimeSpan.FromSeconds(1));
            await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return asking.IsCompletedSuccessfully ? (await asking).Subject : null;
        });

    /// <summary>Fails unless the watch and the news of the actor's end both arrive.</summary>
    private static async Task WatchAndStopAsync(ActorSystem watcher, ActorSystem owner)
    {
        var own = StartEcho(owner, $"{Guid.NewGuid()}");
        var remote = await EchoAsync(watcher, TestSystems.AddressOf(owner), own.Path.Name);
        var ended = new TaskCompletionSource<Terminated>(TaskCreationOptions.RunContinuationsAsynchronously);
        watcher.ActorOf(actor =>
        {
            actor.OnPreStart = context => context.Watch(remote);
            actor.Receive<Terminated>((terminated, _) => ended.SetResult(terminated));
        });
        owner.Stop(own);
        Assert.False((await ended.Task.WaitAsync(Eventually.Timeout)).AddressTerminated);
    }

    private void StartNode(Io io, string? certificate, string hocon, int maxKept)
    {
        _node = _systems.Start("node", io, certificate, hocon);
        StartEcho(_node, "echo");
        var limits = new IdleEndpoints.Limits(Interval, Grace: Interval, maxKept);
        var hasCluster = _node.Settings.HasCluster;
        _node.ActorOf(Props.Create(() => new IdleEndpoints(limits, hasCluster)));
    }

    private bool HasEndpoint(ActorSystem client) => EndpointsOf(_node).Nodes.Contains(TestSystems.AddressOf(client));

    private async Task<ActorSystem> ConnectAsync(string? certificate = null)
    {
        _clients++;
        var client = _systems.Start($"client{_clients}", certificate is null ? Io.Akka : Io.Sockets, certificate);
        await EchoAsync(client, Node);
        return client;
    }

    /// <summary>Ends a connection although both systems go on.</summary>
    private Task DisconnectAsync(ActorSystem client) => Eventually.IsTrueAsync("the connection to close", () =>
    {
        var address = TestSystems.AddressOf(client);
        var endpoints = EndpointsOf(_node);
        if (endpoints.ReaderFor(address) is { } reader)
        {
            endpoints.Close(address, reader);
        }

        return !HasEndpoint(client) || endpoints.Idle().Any(each => each.Node == address);
    });

    /// <summary>Lets a client come and go, and waits until the node has forgotten it.</summary>
    private async Task<ActorSystem> PassAsync(string? certificate = null)
    {
        var client = await ConnectAsync(certificate);
        await DisconnectAsync(client);
        await Eventually.IsTrueAsync("the node to forget the client", () => !HasEndpoint(client));
        return client;
    }
}
