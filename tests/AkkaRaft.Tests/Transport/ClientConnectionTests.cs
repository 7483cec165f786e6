using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Remote;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using AkkaRaft.Wire.AkkaProto;
using Google.Protobuf;

namespace AkkaRaft.Tests.Transport;

/// <summary>
/// What gets from a client's connection to the actors of a node without the guards. <c>/user/raft</c> stands in for a server, and sends
/// back each message.
/// </summary>
[Trait("Lane", "ci")]
public sealed class ClientConnectionTests : IAsyncLifetime, IDisposable
{
    private static readonly Address Claimed = Address.Parse("akka.ssl.tcp://app@127.0.0.1:1");
    private static readonly string Me = $"{Claimed}/user/me";

    private readonly TestSystems _systems = new();
    private readonly ConcurrentQueue<(string Actor, object Message, IActorRef Sender)> _received = new();
    private ActorSystem _node = null!;

    private Address Node => TestSystems.AddressOf(_node);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _systems.StopAsync();

    public void Dispose() => _systems.Dispose();

    [Theory]
    [InlineData(Io.Akka, Io.Loop)]
    [InlineData(Io.Akka, Io.Sockets)]
    [InlineData(Io.Loop, Io.Loop)]
    [InlineData(Io.Sockets, Io.Sockets)]
    public async Task A_client_finds_a_server_and_gets_its_replies(Io ofClient, Io ofNode)
    {
        StartNode(ofNode);
        var selection = _systems.Start("app", ofClient, TestTls.App).ActorSelection($"{Node}/user/raft");

        var server = await selection.ResolveOne(Eventually.Timeout);

        Assert.Equal(1, (await selection.Ask<GetStatus>(new GetStatus { Id = 1 }, Eventually.Timeout)).Id);
        Assert.Equal(2, (await server.Ask<GetStatus>(new GetStatus { Id = 2 }, Eventually.Timeout)).Id);
        Assert.All(_received, each => Assert.True(ClientAddress.IsClient(each.Sender)));
        Assert.Empty(_systems.Warnings);
    }

    [Theory]
    [InlineData("/user/orders")]
    [InlineData("/user/raft-orders")]
    [InlineData("/user/raft/inner")]
    [InlineData("/user/raft/../orders")]
    [InlineData("/user/raft/node/..")]
    [InlineData("/user/*")]
    [InlineData("/user/raft/*")]
    public async Task A_client_reaches_no_other_actor_by_a_selection_or_a_reference(string path)
    {
        StartNode();
        var app = (ExtendedActorSystem)_systems.Start("app", Io.Sockets, TestTls.App);

        app.ActorSelection($"{Node}{path}").Tell(new GetStatus());
        app.Provider.ResolveActorRef($"{Node}{path}").Tell(new GetStatus());

        // The connection keeps the order, so the node has handled both when it answers this.
        await app.ActorSelection($"{Node}/user/raft").Ask<GetStatus>(new GetStatus { Id = 7 }, Eventually.Timeout);
        Assert.Equal(("raft", 7L), Assert.Single(_received.Select(each => (each.Actor, ((GetStatus)each.Message).Id))));
    }

    [Fact]
    public async Task A_client_sends_a_server_nothing_but_requests()
    {
        StartNode();
        var server = _systems.Start("app", Io.Sockets, TestTls.App).ActorSelection($"{Node}/user/raft");
        object[] others =
        [
            PeerMessage.Of("local", new TimeoutNow(new ServerId("node2"), new ServerId("node1"), new Term(9))),
            new Answers(new ServerId("node2"), Term.Zero, []),
            new ReadBackup(Token: 1, Offset: 0, Length: 1),
            PoisonPill.Instance,
            "a bare command",
            new Uri("https://example.org/as-json"),
            new Identify(new Uri("https://example.org/as-json")),
            new ActorIdentity(new Uri("https://example.org/as-json"), subject: null),
            new ActorIdentity("with a reference", server.Anchor),
        ];

        Array.ForEach(others, message => server.Tell(message));

        await server.Ask<GetStatus>(new GetStatus(), Eventually.Timeout);
        Assert.IsType<GetStatus>(Assert.Single(_received).Message);
        await Eventually.IsTrueAsync(
            "a line for each",
            () => _systems.Warnings.Count(line => line.Contains("with the certificate CN=app: a client's")) == others.Length);
    }

    [Theory]
    [InlineData(TestTls.App, true)]
    [InlineData("node2", true)]
    [InlineData("node2", false)]
    public async Task Large_replies_wait_for_the_probes_after_the_earlier_ones(string certificate, bool areProbesAnswered)
    {
        _node = _systems.Start("node", Io.Loop, "node1");
        ClientPermissions.Of(_node).Open(_node.ActorOf(Props.Create(() => new LargeReplies(areProbesAnswered)), "raft"));
        var app = _systems.Start("app", Io.Sockets, certificate);
        var replies = new ConcurrentQueue<Raft.Reply>();
        var asker = app.ActorOf(actor => actor.Receive<Raft.Reply>((reply, _) => replies.Enqueue(reply)));

        app.ActorSelection($"{Node}/user/raft").Tell(new GetStatus(), asker);

        await Eventually.IsTrueAsync("a reply to each query", () => replies.Count == LargeReplies.Count);
        var answered = replies.Count(reply => reply is Raft.Answered);
        Assert.InRange(answered, areProbesAnswered ? LargeReplies.Count : 1, areProbesAnswered ? LargeReplies.Count : 168);
        Assert.Equal(Enumerable.Range(0, LargeReplies.Count), replies.Select(reply => (int)reply.CorrelationId!));
        Assert.Empty(_systems.Warnings);
    }

    [Fact]
    public async Task A_client_that_claims_the_address_of_a_member_gets_only_its_own_replies_and_breaks_no_link()
    {
        StartNode();
        var member = _systems.Start("member", Io.Loop, "node2");
        var address = TestSystems.AddressOf(member);
        member.ActorOf(actor => actor.ReceiveAny((message, context) => context.Sender.Tell(message)), "echo");
        var echo = _node.ActorSelection($"{address}/user/echo");
        await echo.Ask<string>("before", Eventually.Timeout);
        var events = Subscribe(typeof(DisassociatedEvent), typeof(QuarantinedEvent));

        foreach (var uid in new[] { AddressUidExtension.Uid(member), 1 })
        {
            using var impostor = await RawCaller.ConnectAsync(_systems.Tls, TestTls.App, Node);
            Assert.True(await impostor.AssociateAsync(address, uid));
            Assert.Equal("for the member", await echo.Ask<string>("for the member", Eventually.Timeout));

            await impostor.SendAsync($"{Node}/user/raft", Serialize(new GetStatus()), sender: $"{address}/user/me");
            Assert.Equal($"{address}/user/me", (await impostor.ReadContainerAsync()).Envelope.Recipient.Path);
        }

        Assert.Equal("after", await echo.Ask<string>("after", Eventually.Timeout));
        Assert.All(_received, each => Assert.True(ClientAddress.IsClient(each.Sender)));
        Assert.All(events, each => Assert.True(ClientAddress.IsAssigned(Assert.IsType<DisassociatedEvent>(each).RemoteAddress)));
    }

    [Fact]
    public async Task A_message_without_a_sender_counts_as_a_clients_and_one_with_a_foreign_sender_is_refused()
    {
        using var client = await AssociatedAsync();

        await client.SendAsync($"{Node}/user/raft", Serialize(new GetStatus { Id = 1 }), sender: $"{Node}/user/orders");
        await client.SendAsync($"{Node}/user/raft", Serialize(new GetStatus { Id = 2 }), sender: null);

        await client.ReadContainerAsync();
        var (_, message, sender) = Assert.Single(_received);
        Assert.Equal(2, ((GetStatus)message).Id);
        Assert.True(ClientAddress.IsClient(sender));
        await _systems.WarnsAsync("is not an actor of the client's own system");
    }

    [Fact]
    public async Task A_system_message_is_acknowledged_and_not_delivered()
    {
        using var client = await AssociatedAsync();

        await client.SendAsync($"{Node}/user/raft", Serialize(new GetStatus()), Me, sequence: 5);

        Assert.Equal(5ul, (await client.ReadContainerAsync()).Acknowledgement.UpTo);

        // The acknowledgement could overtake a delivery. An ordinary message to the same actor cannot.
        await client.SendAsync($"{Node}/user/raft", Serialize(new GetStatus { Id = 2 }), Me);
        await Eventually.IsTrueAsync("the ordinary message", () => _received.Any(each => each.Message is GetStatus { Id: 2 }));
        Assert.Single(_received);
    }

    [Fact]
    public async Task A_client_cannot_tell_a_node_that_it_is_quarantined()
    {
        using var client = await AssociatedAsync();
        await client.SendAsync($"{Node}/user/raft", Serialize(new GetStatus()), Me);
        await client.ReadContainerAsync();
        var events = Subscribe(typeof(DisassociatedEvent), typeof(ThisActorSystemQuarantinedEvent));

        await client.SendAsync(new Frame { Control = new Control { Kind = ControlKind.Quarantined } });

        await Eventually.IsTrueAsync("the end of the association", () => !events.IsEmpty);
        Assert.IsType<DisassociatedEvent>(Assert.Single(events));
    }

    [Fact]
    public async Task A_client_that_falls_silent_leaves_no_actor_behind()
    {
        StartNode(more: "akka.remote.transport-failure-detector { heartbeat-interval = 4s, acceptable-heartbeat-pause = 100ms }");
        var events = Subscribe(typeof(DisassociatedEvent));
        using var client = await RawCaller.ConnectAsync(_systems.Tls, TestTls.App, Node);
        Assert.True(await client.AssociateAsync(Claimed));

        Assert.Null(await client.ReadAsync());

        var endpoints = new Endpoints((ExtendedActorSystem)_node);
        await Eventually.IsTrueAsync("the end of its actors", () => !events.IsEmpty && !endpoints.Nodes.Any());
    }

    [Fact]
    public async Task A_client_that_takes_no_replies_is_closed()
    {
        using var client = await AssociatedAsync();
        var events = Subscribe(typeof(DisassociatedEvent));
        await client.SendAsync($"{Node}/user/raft", Serialize(new GetStatus()), Me);
        await client.ReadContainerAsync();

        for (var reply = 0; reply < 50; reply++)
        {
            _received.Single().Sender.Tell(new byte[1024 * 1024]);
        }

        // Akka's failure detector would take longer than this wait.
        await Eventually.IsTrueAsync("the end of the association", () => !events.IsEmpty);
    }

    [Fact]
    public async Task A_malformed_frame_ends_the_connection()
    {
        using var client = await AssociatedAsync();

        await client.SendAsync(new Frame { Payload = ByteString.CopyFromUtf8("not a container") });

        Assert.Null(await client.ReadAsync());
        await _systems.WarnsAsync("refused a malformed frame");
    }

    [Fact]
    public async Task Clients_leave_a_part_of_the_port_to_members()
    {
        StartNode(more: "akka-raft.max-connections = 4");
        List<RawCaller> clients = [];
        for (var number = 0; number < 3; number++)
        {
            clients.Add(await RawCaller.ConnectAsync(_systems.Tls, TestTls.App, Node));
            Assert.True(await clients[^1].AssociateAsync(Claimed));
        }

        using var fourth = await RawCaller.ConnectAsync(_systems.Tls, TestTls.App, Node);
        Assert.Null(await fourth.ReadAsync());
        await _systems.WarnsAsync("clients have 3 connections, and the rest is kept for members");

        var server = _systems.Start("member", Io.Loop, "node2").ActorSelection($"{Node}/user/raft");
        await server.Ask<GetStatus>(new GetStatus(), Eventually.Timeout);
        clients.ForEach(client => client.Dispose());
    }

    [Theory]
    [InlineData(Io.Loop)]
    [InlineData(Io.Sockets)]
    public async Task A_revocation_ends_the_connections_of_that_certificate_and_refuses_new_ones(Io io)
    {
        var tls = _systems.Tls;
        tls.ClientAuthority!.Issue(tls.Folder, "other");
        using var revoked = await AssociatedAsync(io);
        using var other = await RawCaller.ConnectAsync(tls, "other", Node);
        Assert.True(await other.AssociateAsync(Claimed));

        tls.ClientAuthority.Revoke(await File.ReadAllTextAsync(tls.FileOf("app.pem")));
        tls.WriteCrl();

        Assert.Null(await revoked.ReadAsync());
        await _systems.WarnsAsync("Closed the TLS connection with 127.0.0.1:", "is revoked (CN=app");
        using var again = await RawCaller.ConnectAsync(tls, TestTls.App, Node);
        Assert.Null(await again.ReadAsync());
        await _systems.WarnsAsync("Refused a TLS connection from 127.0.0.1:", "is revoked (CN=app");
        await other.SendAsync($"{Node}/user/raft", Serialize(new GetStatus()), Me);
        Assert.Equal(Me, (await other.ReadContainerAsync()).Envelope.Recipient.Path);
    }

    private async Task<RawCaller> AssociatedAsync(Io io = Io.Loop)
    {
        StartNode(io);
        var client = await RawCaller.ConnectAsync(_systems.Tls, TestTls.App, Node);
        Assert.True(await client.AssociateAsync(Claimed));
        return client;
    }

    private void StartNode(Io io = Io.Loop, string more = "")
    {
        _node = _systems.Start("node", io, "node1", more);
        _node.ActorOf(Echo, "orders");
        _node.ActorOf(Echo, "raft-orders");
        ClientPermissions.Of(_node).Open(_node.ActorOf(
            (actor, context) =>
            {
                context.ActorOf(Echo, "inner");
                Echo(actor);
            },
            "raft"));

        void Echo(IActorDsl actor) => actor.ReceiveAny((message, context) =>
        {
            _received.Enqueue((context.Self.Path.Name, message, context.Sender));
            context.Sender.Tell(message);
        });
    }

    private ConcurrentQueue<object> Subscribe(params Type[] kinds)
    {
        ConcurrentQueue<object> events = new();
        var subscriber = _node.ActorOf(actor => actor.ReceiveAny((each, _) => events.Enqueue(each)));
        Array.ForEach(kinds, kind => _node.EventStream.Subscribe(subscriber, kind));
        return events;
    }

    private Serialized Serialize(object message)
    {
        var serializer = _node.Serialization.FindSerializerFor(message);
        return new Serialized
        {
            SerializerId = serializer.Identifier,
            Manifest = Akka.Serialization.Serialization.ManifestFor(serializer, message),
            Data = ByteString.CopyFrom(serializer.ToBinary(message)),
        };
    }

    /// <summary>Sends 20 MB at once, which is more than one system may have on its way.</summary>
    private sealed class LargeReplies : ReceiveActor, IWithTimers
    {
        public const int Count = 200;

        public LargeReplies(bool areProbesAnswered)
        {
            var backlog = new ReplyBacklog(Context, Timers);
            var answer = new Raft.Answered(LogIndex.Zero, new Payload(SerializerId: 4, "", new byte[100_000]));
            var maxWait = areProbesAnswered ? Eventually.Timeout : TimeSpan.Zero;
            Receive<ActorIdentity>(_ => areProbesAnswered, backlog.OnProbeAnswered);
            Receive<CheckBacklog>(backlog.OnCheck);
            Receive<GetStatus>(_ =>
            {
                for (var number = 0; number < Count; number++)
                {
                    backlog.Send(answer with { CorrelationId = number }, Sender, maxWait);
                }
            });
        }

        public ITimerScheduler Timers { get; set; } = null!;
    }
}
