using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Transport;

/// <summary>A TLS handshake ends with a link, or with a log line that says why not. The actor system keeps running.</summary>
[Trait("Lane", "ci")]
public sealed class HandshakeTests : IAsyncLifetime, IDisposable
{
    private readonly TestSystems _systems = new();

    public static TheoryData<Io> OurTransports => [Io.Loop, Io.Sockets];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _systems.StopAsync();

    public void Dispose() => _systems.Dispose();

    /// <summary>
    /// If the first frame arrives during the check of the certificate, Akka's own transport holds back its reply until a second one comes.
    /// These callers send only one.
    /// </summary>
    [Theory]
    [MemberData(nameof(OurTransports))]
    public async Task Each_first_frame_is_answered(Io io)
    {
        var node = TestSystems.AddressOf(_systems.Start("node", io, "node1"));

        var confirmed = await Task.WhenAll(Enumerable.Range(1, 50).Select(async port =>
        {
            using var caller = await RawCaller.ConnectAsync(_systems.Tls, "node2", node);
            return await caller.AssociateAsync(node.WithPort(port));
        }));

        Assert.DoesNotContain(false, confirmed);
    }

    [Theory]
    [MemberData(nameof(OurTransports))]
    public async Task A_node_that_accepts_and_stays_silent_times_out(Io io)
    {
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        silent.Listen();
        var caller = _systems.Start("caller", io, "node1", "akka.remote.dot-netty.tcp.connection-timeout = 1s");

        await AssertFailsAsync(caller, ((IPEndPoint)silent.LocalEndPoint!).Port, "did not answer the handshake within");
    }

    [Theory]
    [MemberData(nameof(OurTransports))]
    public async Task A_node_without_TLS_is_named_as_one(Io io)
    {
        var plain = TestSystems.AddressOf(_systems.Start("node", Io.Loop, certificate: null));

        await AssertFailsAsync(_systems.Start("caller", io, "node1"), plain.Port!.Value, "It may not use TLS");
    }

    [Theory]
    [MemberData(nameof(OurTransports))]
    public async Task A_member_does_not_mistake_a_client_for_a_node(Io io)
    {
        var client = TestSystems.AddressOf(_systems.Start("node", io, TestTls.App));

        await AssertFailsAsync(_systems.Start("caller", io, "node1"), client.Port!.Value, "it presents a client's certificate (CN=app");
    }

    [Theory]
    [MemberData(nameof(OurTransports))]
    public async Task Both_sides_say_why_a_caller_is_refused(Io io)
    {
        using var other = new TestAuthority("another CA");
        other.Issue(_systems.Tls.Folder, "untrusted");
        var node = TestSystems.AddressOf(_systems.Start("node", io, "node1"));
        var caller = _systems.Start("caller", io, "untrusted");

        caller.ActorSelection($"{node}/user").Tell("hello");

        await _systems.WarnsAsync("caller: ", $"127.0.0.1:{node.Port}", "refuses the caller with this certificate (CN=untrusted");
        await _systems.WarnsAsync("node: Refused a TLS connection from 127.0.0.1:", "from another CA (CN=untrusted");
        Assert.Null(CoordinatedShutdown.Get(caller).ShutdownReason);
    }

    private async Task AssertFailsAsync(ActorSystem caller, int port, string why)
    {
        caller.ActorSelection($"akka.ssl.tcp://node@127.0.0.1:{port}/user").Tell("hello");

        await _systems.WarnsAsync("caller: ", $"127.0.0.1:{port}", why);
        var working = TestSystems.AddressOf(_systems.Start("working", Io.Sockets, "node3"));
        await caller.ActorSelection($"{working}/user").ResolveOne(Eventually.Timeout);
        Assert.Null(CoordinatedShutdown.Get(caller).ShutdownReason);
    }
}
