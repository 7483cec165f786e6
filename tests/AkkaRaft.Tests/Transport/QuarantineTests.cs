using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>A client has quarantined a node that is alive, as it does when a watched node pauses.</summary>
[Trait("Lane", "ci")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class QuarantineTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const string Quiet =
        """
        akka { stdout-loglevel = OFF, loglevel = OFF }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """;

    private readonly TestHosts _hosts = new();
    private readonly ActorSystem _node;

    public QuarantineTests() => _node = _hosts.StartSystem(ConfigurationFactory.ParseString(
        $$"""
        akka.remote.dot-netty.tcp.port = {{_hosts.PortOf(0)}}
        akka.actor.provider = remote
        akka.persistence.journal.inmem.replay-filter.mode = fail
        akka-raft { cluster-id = app, server-id = a, allow-volatile-journal = on, members.a = "127.0.0.1:{{_hosts.PortOf(0)}}" }
        """).WithFallback(Quiet).WithFallback(Raft.DefaultConfig));

    private Address Node => ((ExtendedActorSystem)_node).Provider.DefaultAddress;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    [Fact]
    public async Task ClientConfig_is_enough_to_reach_a_quarantined_server_again_even_if_it_started_after_the_connection()
    {
        var client = StartClient("", Raft.ClientConfig);
        await client.ActorSelection($"{Node}/user").ResolveOne(Eventually.Timeout);
        await Assert.ThrowsAsync<ActorNotFoundException>(() => client.ActorSelection($"{Node}/user/raft").ResolveOne(Eventually.Timeout));
        await StartServerAsync();
        await AwaitDetectionAsync(client);

        await QuarantineAsync(client);

        await AwaitStatusAsync(client);
    }

    [Fact]
    public async Task A_system_with_its_own_remoting_reaches_a_quarantined_server_that_it_has_asked_before()
    {
        await StartServerAsync();
        var client = StartClient("akka.actor.provider = remote", Raft.DefaultConfig);
        await AwaitStatusAsync(client);
        await AwaitDetectionAsync(client);

        await QuarantineAsync(client);

        await AwaitStatusAsync(client);
    }

    [Theory]
    [InlineData("remote", false)]
    [InlineData("cluster", true)]
    public async Task A_node_without_a_server_stays_quarantined_and_so_does_any_node_in_Akka_Cluster(string provider, bool hasServer)
    {
        var actor = hasServer ? await StartServerAsync() : _node.ActorOf(Props.Empty, "other");
        var client = StartClient($"akka.actor.provider = {provider}", Raft.ClientConfig);
        var selection = client.ActorSelection(actor.Path.ToStringWithAddress(Node));
        await selection.ResolveOne(Eventually.Timeout);
        await QuarantineAsync(client);

        var errors = Listen<AssociationErrorEvent>(client);
        await Eventually.IsTrueAsync("a refused connection", () =>
        {
            selection.Tell(new Identify(null));
            return errors.TryRead(out var error) && $"{error.Cause}".Contains("quarantined");
        });
    }

    [Fact]
    public async Task With_lift_quarantine_a_client_in_Akka_Cluster_gets_the_status_of_a_server_that_is_not_its_contact()
    {
        await StartServerAsync();
        var system = StartClient("akka.actor.provider = cluster\nakka-raft.lift-quarantine = on", Raft.DefaultConfig);
        var settings = RaftClientSettings.From(system.Settings.Config) with { Timeout = TimeSpan.FromSeconds(20) };
        using var client = RaftClient.Create(system, settings, [$"akka.tcp://app@127.0.0.1:{_hosts.PortOf(1)}"]);
        await client.StatusAsync($"{Node}");

        await QuarantineAsync(system);

        Assert.Equal("a", (await client.StatusAsync($"{Node}")).Server.Value);
    }

    private static ChannelReader<T> Listen<T>(ActorSystem system)
    {
        var events = Channel.CreateUnbounded<T>();
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Recorder<T>(events.Writer))), typeof(T));
        return events.Reader;
    }

    private ActorSystem StartClient(string hocon, Config fallback) =>
        _hosts.StartSystem(ConfigurationFactory.ParseString($"{hocon}\n{Quiet}").WithFallback(fallback));

    private async Task<IActorRef> StartServerAsync()
    {
        var raft = Raft.Start(_node, () => new Server.Applying.PatientCounter());
        await Raft.WhenStarted(raft);
        return raft;
    }

    private Task AwaitDetectionAsync(ActorSystem client) =>
        Eventually.IsTrueAsync("the client to find the server", () => Associations.Of(client).HasServer(Node));

    private async Task QuarantineAsync(ActorSystem client)
    {
        var quarantines = Listen<QuarantinedEvent>(client);
        ((IRemoteActorRefProvider)((ExtendedActorSystem)client).Provider).Quarantine(Node, AddressUidExtension.Uid(_node));
        await quarantines.ReadAsync().AsTask().WaitAsync(Eventually.Timeout);
    }

    private Task AwaitStatusAsync(ActorSystem client) => Eventually.IsTrueAsync("the server's status", async () =>
    {
        Task asking = client.ActorSelection($"{Node}/user/raft").Ask<Raft.StatusReply>(new Raft.Status(), TimeSpan.FromSeconds(1));
        await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return asking.IsCompletedSuccessfully;
    }, TimeSpan.FromSeconds(30));

    private sealed class Recorder<T> : ReceiveActor
    {
        public Recorder(ChannelWriter<T> events) => Receive<T>(happened => events.TryWrite(happened));
    }
}
