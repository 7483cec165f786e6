using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Testing;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Transport;

/// <summary>A client restarts on its port, and then the reply to its predecessor arrives. An actor stands in for the server.</summary>
[Trait("Lane", "ci")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class LateReplyTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const int Server = 0;
    private const int Client = 1;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TestHosts _hosts = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    /// <summary>A region is asked with the user's own messages, which can carry nothing of ours.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_Ask_never_takes_a_reply_for_the_previous_process(bool isRaftRequest)
    {
        object request = isRaftRequest ? new Raft.Propose("create the lock") : "create the lock";
        var server = new Listener(Start(Server), _hosts.PortOf(Server));
        var predecessor = Start(Client);
        _ = predecessor.ActorSelection(server.Path).Ask<object>(request);
        var formerAsker = await server.NextSenderAsync();
        await predecessor.Terminate();

        var asked = Start(Client).ActorSelection(server.Path).Ask<object>(request, Timeout);
        var asker = await server.NextSenderAsync();
        formerAsker.Tell(new Raft.Committed(new LogIndex(1), "you have it"));
        formerAsker.Tell(new Raft.Rejected(RejectionReason.Overloaded, "too many", RequestDiagnostics.None));
        asker.Tell(new Raft.Committed(new LogIndex(2), "it is taken"));

        // This reply follows the others on one connection, so they have not harmed it.
        Assert.Equal(new Raft.Committed(new LogIndex(2), "it is taken"), await asked);
    }

    [Fact]
    public async Task An_actor_never_gets_a_reply_for_its_namesake_in_the_previous_process()
    {
        var server = new Listener(Start(Server), _hosts.PortOf(Server));
        var predecessor = Start(Client);
        predecessor.ActorSelection(server.Path).Tell(new Raft.Status(), new Listener(predecessor, _hosts.PortOf(Client)).Actor);
        var formerSender = await server.NextSenderAsync();
        await predecessor.Terminate();

        var successor = Start(Client);
        var client = new Listener(successor, _hosts.PortOf(Client));
        successor.ActorSelection(server.Path).Tell(new Raft.Status(), client.Actor);
        var sender = await server.NextSenderAsync();
        formerSender.Tell(new Raft.Committed(new LogIndex(1), null));
        sender.Tell(new Raft.Committed(new LogIndex(2), null));

        Assert.Equal(formerSender.Path.ToStringWithAddress(), sender.Path.ToStringWithAddress());
        Assert.Equal(new Raft.Committed(new LogIndex(2), null), (await client.NextAsync()).Message);
    }

    [Fact]
    public async Task A_version_of_Akka_whose_counter_cannot_be_found_is_reported()
    {
        var system = Start(Client, "WARNING");
        var listener = new Listener(system, _hosts.PortOf(Client));
        system.EventStream.Subscribe(listener.Actor, typeof(Warning));

        AskPaths.MakeUnique(system, provider: null);

        Assert.Contains("previous process", $"{(await listener.NextAsync()).Message}");
    }

    private ActorSystem Start(int node, string logLevel = "OFF") => _hosts.StartSystem(ConfigurationFactory.ParseString(
        $"akka {{ stdout-loglevel = OFF, loggers = [], loglevel = {logLevel}, remote.dot-netty.tcp.port = {_hosts.PortOf(node)} }}")
        .WithFallback(Raft.ClientConfig));

    private sealed class Listener
    {
        private readonly Channel<Envelope> _received = Channel.CreateUnbounded<Envelope>();

        public Listener(ActorSystem system, int port)
        {
            Actor = system.ActorOf(Props.Create(() => new Recorder(_received.Writer)), "listener");
            Path = $"akka.tcp://app@127.0.0.1:{port}/user/listener";
        }

        public IActorRef Actor { get; }

        public string Path { get; }

        public Task<Envelope> NextAsync() => _received.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

        public async Task<IActorRef> NextSenderAsync() => (await NextAsync()).Sender;
    }

    private sealed class Recorder(ChannelWriter<Envelope> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.TryWrite(new Envelope(message, Sender));
    }
}
