using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using Google.Protobuf;

namespace AkkaRaft.Tests.Transport;

/// <summary>Our transport as a replacement for Akka's own: it carries the same messages, and the two interoperate.</summary>
public sealed class TcpTransportTests : IAsyncLifetime, IDisposable
{
    private const int FrameBytes = TestSystems.FrameBytes;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TestSystems _systems = new();

    /// <summary>
    /// The caller's transport, that of the node, and whether both use TLS. As a node, Akka's own TLS can stall.
    /// </summary>
    public static TheoryData<Io, Io, bool> Pairs => new()
    {
        { Io.Loop, Io.Loop, false },
        { Io.Loop, Io.Akka, false },
        { Io.Akka, Io.Loop, false },
        { Io.Loop, Io.Loop, true },
        { Io.Sockets, Io.Sockets, true },
        { Io.Akka, Io.Loop, true },
        { Io.Akka, Io.Sockets, true },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _systems.StopAsync();

    public void Dispose() => _systems.Dispose();

    [Theory]
    [Trait("Lane", "ci")]
    [MemberData(nameof(Pairs))]
    public async Task Messages_of_all_sizes_arrive_whole_and_in_order_and_are_answered(Io here, Io there, bool hasTls)
    {
        var one = _systems.Start("one", here, hasTls ? "node1" : null);
        var two = _systems.Start("two", there, hasTls ? "node2" : null);
        var echo = EchoOf(one, two);

        foreach (var length in new[] { 0, 1, 100, 4095, 70_000, 1_500_000 })
        {
            var sent = new string((char)('a' + (length % 26)), length);
            Assert.Equal(sent, await echo.Ask<string>(sent, Timeout));
        }

        var answers = await Task.WhenAll(Enumerable.Range(0, 5000).Select(number => echo.Ask<int>(number, Timeout)));
        Assert.Equal(Enumerable.Range(0, 5000), answers);

        // Each Ask gets its own answer in any order of delivery, so only a receiver can tell that order.
        ConcurrentQueue<int> arrived = new();
        two.ActorOf(actor => actor.Receive<int>((number, _) => arrived.Enqueue(number)), "recorder");
        var recorder = one.ActorSelection($"{AddressOf(two)}/user/recorder");
        Array.ForEach(answers, number => recorder.Tell(number));

        await Eventually.IsTrueAsync("all numbers", () => arrived.Count >= answers.Length);
        Assert.Equal(answers, arrived);
    }

    /// <summary>More than any buffer of the socket holds, so that it is sent in parts.</summary>
    [Theory]
    [Trait("Lane", "nightly-network")]
    [MemberData(nameof(Pairs))]
    public async Task More_than_a_socket_takes_at_once_arrives(Io here, Io there, bool hasTls)
    {
        var echo = EchoOf(_systems.Start("one", here, hasTls ? "node1" : null), _systems.Start("two", there, hasTls ? "node2" : null));

        var answers = await Task.WhenAll(
            Enumerable.Range(0, 60).Select(number => echo.Ask<string>(new string((char)('A' + number), 1_000_000), Timeout)));

        Assert.Equal(Enumerable.Range(0, 60).Select(number => (char)('A' + number)), answers.Select(answer => answer[0]));
        Assert.All(answers, answer => Assert.Equal(1_000_000, answer.Length));
        Assert.All(answers, answer => Assert.Equal(-1, answer.AsSpan().IndexOfAnyExcept(answer[0])));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void Buffer_sizes_of_0_keep_the_defaults_of_the_platform()
    {
        const string sizes = "akka.remote.dot-netty.tcp { send-buffer-size = 0b, receive-buffer-size = 0b }";
        var system = Started("one", more: sizes);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        var defaults = (socket.SendBufferSize, socket.ReceiveBufferSize);

        new TcpTransport(system, system.Settings.Config.GetConfig("akka.remote.dot-netty.tcp")).Configure(socket);

        Assert.Equal(defaults, (socket.SendBufferSize, socket.ReceiveBufferSize));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task The_end_of_a_system_is_noticed_and_its_successor_is_reached()
    {
        var one = Started("one");
        var two = Started("two");
        var address = AddressOf(two);
        var echo = EchoOf(one, two);
        Assert.Equal("here", await echo.Ask<string>("here", Timeout));
        using var ended = Inbox.Create(one);
        one.EventStream.Subscribe(ended.Receiver, typeof(Akka.Remote.DisassociatedEvent));

        await two.Terminate();
        Assert.Equal(address, Assert.IsType<Akka.Remote.DisassociatedEvent>(ended.Receive(Timeout)).RemoteAddress);

        var successor = Started("two", port: address.Port!.Value);
        successor.ActorOf(Props.Create(() => new Echo()), "echo");
        var path = one.ActorSelection($"{address}/user/echo");
        Assert.Equal("again", await RetryTimeoutsAsync(() => path.Ask<string>("again", TimeSpan.FromMilliseconds(300))));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task An_oversized_frame_closes_only_its_own_connection()
    {
        var one = Started("one");
        var two = Started("two");
        var echo = EchoOf(one, two);
        await echo.Ask<string>("before", Timeout);

        using var anonymous = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await anonymous.ConnectAsync(IPAddress.Loopback, AddressOf(two).Port!.Value);
        await anonymous.SendAsync(LengthPrefix(FrameBytes + 1));

        Assert.Equal(0, await ReadToEndAsync(anonymous));
        Assert.Equal("after", await echo.Ask<string>("after", Timeout));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_client_that_speaks_TLS_to_a_node_without_it_causes_one_clear_line_and_no_error()
    {
        var system = Started("one", more: "akka.loglevel = INFO");
        using var log = Inbox.Create(system);
        system.EventStream.Subscribe(log.Receiver, typeof(LogEvent));

        using var anonymous = new TcpClient();
        await anonymous.ConnectAsync(IPAddress.Loopback, AddressOf(system).Port!.Value);
        await using var tls = new SslStream(anonymous.GetStream());
        await Assert.ThrowsAnyAsync<IOException>(() => tls.AuthenticateAsClientAsync("localhost"));

        var line = Assert.IsType<Info>(log.ReceiveWhere(logged => logged is not Debug, Timeout));
        Assert.Contains("uses TLS, but akka.remote.dot-netty.tcp.enable-ssl is off", line.ToString());
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_peer_that_reads_nothing_holds_nobody_up()
    {
        // The buffers of both sockets together hold only a part of the first message.
        const int bufferBytes = 64 * 1024;
        var one = Started("one", more: $"akka.remote.dot-netty.tcp.send-buffer-size = {bufferBytes}b");
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.ReceiveBufferSize = bufferBytes;
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var port = ((IPEndPoint)listener.LocalEndPoint!).Port;
        var lost = one.ActorSelection($"akka.tcp://deaf@127.0.0.1:{port}/user/echo");
        for (var number = 0; number < 100; number++)
        {
            lost.Tell(new string('x', 1_000_000));
        }

        // Akka writes no message before the peer has answered its handshake. That handshake alone is far below 1 KB.
        using var deaf = await listener.AcceptAsync().WaitAsync(Timeout);
        var greeting = Frames.Greeting(new Address("tcp", "deaf", "127.0.0.1", port), uid: 1).ToByteArray();
        await deaf.SendAsync((byte[])[.. LengthPrefix(greeting.Length), .. greeting]);
        await Eventually.IsTrueAsync("the start of the first message", () => deaf.Available > 1024);

        var echo = EchoOf(one, Started("two"));

        Assert.Equal("hears", await echo.Ask<string>("hears", Timeout));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_port_that_is_in_use_is_refused_as_Akka_refuses_it()
    {
        var port = AddressOf(Started("one")).Port!.Value;

        var refusal = Assert.ThrowsAny<Exception>(() => Started("two", port));

        Assert.Contains(Causes(refusal), cause => cause is SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse });
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task Connecting_to_a_host_without_a_listener_fails_without_waiting()
    {
        var one = Started("one");
        using var free = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        free.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var nobody = one.ActorSelection($"akka.tcp://two@127.0.0.1:{((IPEndPoint)free.LocalEndPoint!).Port}/user/echo");

        using var failed = Inbox.Create(one);
        one.EventStream.Subscribe(failed.Receiver, typeof(Akka.Remote.AssociationErrorEvent));

        await Assert.ThrowsAsync<ActorNotFoundException>(() => nobody.ResolveOne(Timeout));

        var cause = Assert.IsType<Akka.Remote.AssociationErrorEvent>(failed.Receive(Timeout)).Cause;
        Assert.Contains(Causes(cause), each => each.Message.EndsWith("the connection was refused"));
        Assert.DoesNotContain(Causes(cause), each => each is SocketException);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task The_public_host_name_is_the_advertised_one()
    {
        var two = Started("two", more: "akka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", public-hostname = localhost }");
        Assert.Equal("localhost", AddressOf(two).Host);

        Assert.Equal("named", await EchoOf(Started("one"), two).Ask<string>("named", Timeout));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task Without_its_dispatcher_the_transport_uses_the_thread_pool()
    {
        var one = Started("one", more: "akka.remote.default-remote-dispatcher { type = Dispatcher, executor = fork-join-executor }");

        Assert.Null(EventLoopDispatcher.LoopOf(one));
        Assert.Equal("hears", await EchoOf(Started("two"), one).Ask<string>("hears", Timeout));
    }

    [Theory]
    [Trait("Lane", "ci")]
    [InlineData("byte-order = big-endian", "byte-order = big-endian: AkkaRaft's transport supports only little-endian")]
    [InlineData("enable-ssl = on", "enable-ssl = on: AkkaRaft's transport does not read Akka's certificate settings. Call WithRaftTls")]
    public void What_only_Akkas_own_transport_does_is_refused(string setting, string expected)
    {
        var refusal = Assert.ThrowsAny<Exception>(() => Started("one", more: $"akka.remote.dot-netty.tcp {{ {setting} }}"));

        Assert.Contains(Causes(refusal), cause => cause is ConfigurationException && cause.Message.Contains(expected));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void A_node_that_would_have_to_dial_its_clients_does_not_start()
    {
        var refusal = Assert.ThrowsAny<Exception>(
            () => _systems.Start("one", Io.Loop, "node1", "akka.remote.use-passive-connections = off"));

        Assert.Contains(Causes(refusal), cause => cause.Message.Contains("a client is answered on its own connection"));
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task The_thread_ends_with_the_system()
    {
        var one = Started("one");
        var loop = EventLoopDispatcher.LoopOf(one)!;
        await EchoOf(one, Started("two")).Ask<string>("hears", Timeout);

        await one.Terminate();

        Assert.True(await RetryTimeoutsAsync(() => loop.IsShutDown ? Task.FromResult(true) : throw new TimeoutException("It runs.")));
    }

    private static IEnumerable<Exception> Causes(Exception failure) => failure switch
    {
        AggregateException many => many.InnerExceptions.SelectMany(Causes),
        { InnerException: { } inner } => Causes(inner).Prepend(failure),
        _ => [failure],
    };

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private static byte[] LengthPrefix(int frameBytes)
    {
        var prefix = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(prefix, frameBytes);
        return prefix;
    }

    private static async Task<int> ReadToEndAsync(Socket socket)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            return await socket.ReceiveAsync(new byte[100], timeout.Token);
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            return 0;
        }
    }

    private static async Task<T> RetryTimeoutsAsync<T>(Func<Task<T>> attempt)
    {
        for (var end = DateTime.UtcNow + Timeout; ; await Task.Delay(50))
        {
            try
            {
                return await attempt();
            }
            catch (Exception failure) when (failure is TimeoutException or AskTimeoutException && DateTime.UtcNow < end)
            {
                // Retry.
            }
        }
    }

    private static ICanTell EchoOf(ActorSystem from, ActorSystem system)
    {
        system.ActorOf(Props.Create(() => new Echo()), "echo");
        return from.ActorSelection($"{AddressOf(system)}/user/echo");
    }

    private ActorSystem Started(string name, int port = 0, string more = "") =>
        _systems.Start(name, Io.Loop, certificate: null, $"akka.remote.dot-netty.tcp.port = {port}\n{more}");

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }
}
