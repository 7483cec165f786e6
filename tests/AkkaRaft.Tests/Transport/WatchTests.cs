using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Transport;

/// <summary>A client watches an actor in a system that has the guards (<see cref="RemoteGuards"/>).</summary>
[Trait("Lane", "ci")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class WatchTests : IAsyncLifetime
#pragma warning restore CA1001
{
    /// <summary>With these settings, Akka gives up on a silent node after about 3 seconds, or 30 heartbeats.</summary>
    private const string QuickWatch =
        """
        akka { stdout-loglevel = OFF, loggers = [], loglevel = DEBUG }
        akka.remote.watch-failure-detector {
          heartbeat-interval = 100ms, unreachable-nodes-reaper-interval = 100ms, acceptable-heartbeat-pause = 2s
        }
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TestHosts _hosts = new();
    private readonly ActorSystem _node;
    private readonly ActorSystem _client;

    public WatchTests()
    {
        var cluster = File.ReadAllText(Path.Combine(Checkout.Root, "hocon", "cluster.conf"));
        _node = _hosts.StartSystem(ConfigurationFactory.ParseString(
            $"akka {{ stdout-loglevel = OFF, loglevel = OFF, remote.dot-netty.tcp.port = {_hosts.PortOf(0)} }}")
            .WithFallback(ConfigurationFactory.ParseString("akka-raft.server-id = node1\n" + cluster))
            .WithRaftGuards()
            .WithFallback(Raft.DefaultConfig));
        _node.ActorOf(Props.Empty, "raft");
        _client = _hosts.StartSystem(ConfigurationFactory.ParseString(QuickWatch).WithFallback(Raft.ClientConfig));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    [Fact]
    public async Task A_watcher_gets_Terminated_only_when_the_node_is_gone()
    {
        var raft = await At("/user/raft").ResolveOne(Timeout);
        var received = Channel.CreateUnbounded<object>();
        var watcher = _client.ActorOf(Props.Create(() => new Recorder(received.Writer, raft)));
        _client.EventStream.Subscribe(watcher, typeof(Debug));

        // Akka's watcher shows its heartbeats only in the log. Count them until well after it would have given up on a silent node.
        using var deadline = new CancellationTokenSource(Timeout);
        for (var heartbeats = 0; heartbeats < 50;)
        {
            var message = await received.Reader.ReadAsync(deadline.Token);
            Assert.IsNotType<Terminated>(message);
            if (message is Debug entry && $"{entry.Message}".StartsWith("Sending Heartbeat", StringComparison.Ordinal))
            {
                heartbeats++;
            }
        }

        // Like a killed process, the node goes silent without stopping its actors.
        await ((IRemoteActorRefProvider)((ExtendedActorSystem)_node).Provider).Transport.Shutdown();

        Terminated? terminated = null;
        while (terminated is null)
        {
            terminated = await received.Reader.ReadAsync(deadline.Token) as Terminated;
        }

        Assert.True(terminated.AddressTerminated);
    }

    [Fact]
    public async Task A_selection_brings_the_remote_watcher_nothing_but_heartbeats()
    {
        var received = Channel.CreateUnbounded<object>();
        var recorder = _client.ActorOf(Props.Create(() => new Recorder(received.Writer, null)));

        // Every actor answers Identify. A heartbeat may overtake queued messages, so send it only after a later message has arrived.
        At("/system/remote-watcher").Tell(new Identify("closed"), recorder);
        At("/system/remote-w*").Tell(new Identify("closed"), recorder);
        await At("/user/raft").ResolveOne(Timeout);
        At("/system/remote-watcher").Tell(RemoteWatcher.Heartbeat.Instance, recorder);

        Assert.IsType<RemoteWatcher.HeartbeatRsp>(await received.Reader.ReadAsync().AsTask().WaitAsync(Timeout));
    }

    private ActorSelection At(string path) => _client.ActorSelection($"akka.tcp://app@127.0.0.1:{_hosts.PortOf(0)}{path}");

    private sealed class Recorder : UntypedActor
    {
        private readonly ChannelWriter<object> _received;

        public Recorder(ChannelWriter<object> received, IActorRef? watched)
        {
            _received = received;
            if (watched is not null)
            {
                Context.Watch(watched);
            }
        }

        protected override void OnReceive(object message) => _received.TryWrite(message);
    }
}
