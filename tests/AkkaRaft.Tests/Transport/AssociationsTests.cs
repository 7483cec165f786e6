using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using AkkaRaft.Client;
using AkkaRaft.Core.Identity;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>How Akka.Remote handles associations, and how one that is dead on only one side recovers.</summary>
[Trait("Lane", "ci")]
public sealed class AssociationsTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly ActorSystem _here = ActorSystem.Create("app", Remoting);
    private readonly ActorSystem _there = ActorSystem.Create("app", Remoting);

    private static Config Remoting => ConfigurationFactory.ParseString(
        """
        akka {
          stdout-loglevel = OFF, loggers = [], loglevel = WARNING, log-dead-letters = off
          actor.provider = remote
          remote { retry-gate-closed-for = 200 ms, dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        }
        """);

    private Address Here => ((ExtendedActorSystem)_here).Provider.DefaultAddress;

    private Address There => ((ExtendedActorSystem)_there).Provider.DefaultAddress;

    public Task InitializeAsync()
    {
        _there.ActorOf(Props.Create(() => new Echo()), "echo");
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await Task.WhenAll(_here.Terminate(), _there.Terminate());

    [Fact]
    public async Task One_message_by_a_second_name_silences_an_association_until_it_is_renewed()
    {
        await CheckAsync();
        _here.ActorSelection($"{There.WithHost("localhost")}/user/echo").Tell("to a second name");
        await AwaitSilenceAsync();

        await RenewAsync();

        await EchoAsync(Timeout);
    }

    [Fact]
    public async Task A_renewed_association_carries_messages_again_as_often_as_it_is_renewed()
    {
        for (var round = 0; round < 5; round++)
        {
            await CheckAsync();
            await RenewAsync();
            await EchoAsync(Timeout);
        }
    }

    [Fact]
    public async Task The_end_of_a_node_is_reported_at_once_but_an_association_that_is_closed_locally_is_not()
    {
        var ended = new BlockingCollection<Address>();
        _here.EventStream.Subscribe(_here.ActorOf(Props.Create(() => new Listener(ended))), typeof(ConnectionEnded));
        await CheckAsync();
        await RenewAsync();
        await EchoAsync(Timeout);
        Assert.Empty(ended);

        await _there.Terminate();

        Assert.True(ended.TryTake(out var node, Timeout), "The end of the association was not told.");
        Assert.Equal(There, node);
    }

    [Fact]
    public void Without_remoting_and_for_the_system_itself_there_is_nothing_to_renew()
    {
        Assert.False(Renew(((ExtendedActorSystem)_here).Provider.DefaultAddress));
        Assert.False(Renew(Address.Parse("akka://app")));
    }

    [Fact]
    public async Task A_quarantined_live_node_is_reachable_again_after_a_renewal()
    {
        var associations = Associations.Of(_here);
        await EchoAsync(Timeout);
        ((IRemoteActorRefProvider)((ExtendedActorSystem)_here).Provider).Quarantine(There, UidOf(_there));
        await AwaitSilenceAsync();
        Assert.False(
            await TryEchoAsync(TimeSpan.FromSeconds(2)), "The quarantine ended by itself: is Associations.LiftQuarantine still needed?");

        associations.Renew(There);

        await EchoAsync(Timeout);
    }

    [Fact]
    public async Task A_system_with_Akka_Cluster_lifts_no_quarantine_by_default()
    {
        var config = ConfigurationFactory.ParseString("akka.actor.provider = cluster").WithFallback(Remoting);
        var clustered = ActorSystem.Create("app", config.WithFallback(Raft.DefaultConfig));
        try
        {
            Assert.False(RaftClientSettings.From(clustered.Settings.Config).LiftQuarantine);
            Assert.False(Associations.Of(clustered).LiftsQuarantines);
        }
        finally
        {
            await clustered.Terminate();
        }
    }

    [Fact]
    public async Task A_report_of_silence_from_before_an_association_does_not_close_it()
    {
        var (associations, timeout) = (Associations.Of(_here), TimeSpan.FromHours(1));
        await CheckAsync();

        Assert.False(associations.RenewUnanswered(There, timeout));
        await Task.Delay(10);
        Assert.True(associations.RenewUnanswered(There, TimeSpan.FromMilliseconds(4)));
        Assert.False(associations.RenewUnanswered(There, timeout));
    }

    /// <summary>Regression: the first deployment of AkkaRaft closed these connections, and so lost messages of the user's actors.</summary>
    [Fact]
    public async Task The_connection_to_a_node_that_does_not_run_AkkaRaft_yet_stays_open()
    {
        var associations = Associations.Of(_here);
        var watch = new AssociationMonitor(timeout: TimeSpan.FromSeconds(2));
        await EchoAsync(Timeout);

        associations.NoteRequest(watch, There, now: TimeSpan.Zero);
        associations.NoteRequest(watch, There, now: TimeSpan.FromSeconds(1));
        var began = Stopwatch.GetTimestamp();
        while (associations.EchoesOf(There) == 0)
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < Timeout, "The connection check was not answered.");
            await Task.Delay(10);
        }

        Assert.Equal(ContactGap.None, watch.Asked(TimeSpan.FromSeconds(2), associations.EchoesOf(There)));
    }

    /// <summary>Regression: clients that shared a narrow link closed it every two seconds, because each saw only its own answers.</summary>
    [Fact]
    public async Task An_answer_to_any_client_shows_that_the_connection_works()
    {
        _here.Settings.InjectTopLevelFallback(Raft.DefaultConfig);
        var settings = RaftClientSettings.From(Raft.ClientConfig);
        var client = _here.ActorOf(actor => actor.Receive<Address>((node, context) =>
        {
            var contacts = new Contacts(context, [$"{node}/user/raft"], nodes: null, settings, new(new HistoryChoice(TimeSpan.Zero)));
            var server = context.ActorSelection($"{node}/user/raft").Anchor;
            contacts.RecordContact(new AnswerSource(server, server.Path), TimeSpan.Zero);
            context.Sender.Tell(Associations.Of(_here).EchoesOf(node));
        }));

        Assert.Equal(1, await client.Ask<int>(There, Timeout));
    }

    /// <summary>The test reports a connection that has no actors. That is what AkkaRaft would see if Akka renamed them.</summary>
    [Fact]
    public async Task A_version_of_Akka_whose_endpoints_cannot_be_found_is_reported()
    {
        var warnings = ListenForWarnings();
        var associations = Associations.Of(_here);

        // The listener subscribes some time after its creation.
        await Eventually.IsTrueAsync("the connection to be noted", () =>
        {
            _here.EventStream.Publish(new AssociatedEvent(Here, There.WithPort(1), inbound: false));
            return associations.IsEstablished(There.WithPort(1));
        });

        await Eventually.IsTrueAsync("the warning", () => warnings.Any(IsAboutEndpoints));
    }

    [Fact]
    public async Task Missing_endpoints_are_reported_once_and_not_after_a_single_miss()
    {
        var warnings = ListenForWarnings();
        var endpoints = new Endpoints((ExtendedActorSystem)_here);
        endpoints.Verify([There]);
        Assert.True(endpoints.NeedsVerifying);

        VerifyOften(endpoints, There);

        Assert.Equal(1, await CountAboutEndpointsAsync(warnings));
    }

    [Fact]
    public async Task Both_ends_find_their_endpoint_and_never_warn_of_a_connection_that_closes_later()
    {
        var warnings = ListenForWarnings();
        var ofCaller = new Endpoints((ExtendedActorSystem)_here);
        var ofCallee = new Endpoints((ExtendedActorSystem)_there);
        await EchoAsync(Timeout);

        ofCaller.Verify([There]);
        ofCallee.Verify([Here]);
        Assert.False(ofCaller.NeedsVerifying);
        Assert.False(ofCallee.NeedsVerifying);

        await _there.Terminate();
        await Eventually.IsTrueAsync("the connection to close", () => ofCaller.ReaderFor(There) is null);
        VerifyOften(ofCaller, There);
        Assert.Equal(0, await CountAboutEndpointsAsync(warnings));
    }

    private static bool IsAboutEndpoints(Warning warning) => warning.LogClass == typeof(Endpoints);

    private static void VerifyOften(Endpoints endpoints, Address node)
    {
        for (var round = 0; round < 3 * Endpoints.MaxMisses; round++)
        {
            endpoints.Verify([node]);
        }
    }

    private ConcurrentQueue<Warning> ListenForWarnings()
    {
        var warnings = new ConcurrentQueue<Warning>();
        _here.EventStream.Subscribe(_here.ActorOf(Props.Create(() => new WarningListener(warnings))), typeof(Warning));
        return warnings;
    }

    /// <summary>Counts the warnings so far. They reach the listener before a last one that this method publishes.</summary>
    private async Task<int> CountAboutEndpointsAsync(ConcurrentQueue<Warning> warnings)
    {
        var last = new Warning("test", typeof(AssociationsTests), "the last one");
        _here.EventStream.Publish(last);
        await Eventually.IsTrueAsync("the last warning", () => warnings.Contains(last));
        return warnings.Count(IsAboutEndpoints);
    }

    private static int UidOf(ActorSystem system) => AddressUidExtension.Uid(system);

    private bool Renew(Address node) => Associations.Of(_here).Renew(node);

    /// <summary>A new connection is renewed only after it has answered a check.</summary>
    private async Task CheckAsync()
    {
        var associations = Associations.Of(_here);
        await EchoAsync(Timeout);
        var before = associations.EchoesOf(There);
        associations.Check(There);
        await Eventually.IsTrueAsync("an answer to the check", () => associations.EchoesOf(There) > before);
    }

    private async Task RenewAsync()
    {
        var endpoints = new Endpoints((ExtendedActorSystem)_here);
        var reader = endpoints.ReaderFor(There);
        Assert.True(Renew(There));
        await Eventually.IsTrueAsync("the connection to close", () => !Equals(endpoints.ReaderFor(There), reader));
    }

    private async Task AwaitSilenceAsync()
    {
        var began = Stopwatch.GetTimestamp();
        while (await TryEchoAsync(TimeSpan.FromMilliseconds(500)))
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < Timeout, "The association was not silenced: is Associations.Renew still needed?");
        }
    }

    private async Task EchoAsync(TimeSpan within)
    {
        var began = Stopwatch.GetTimestamp();
        while (!await TryEchoAsync(TimeSpan.FromMilliseconds(500)))
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < within, $"No echo from {There} within {within}.");
        }
    }

    private async Task<bool> TryEchoAsync(TimeSpan within)
    {
        try
        {
            await _here.ActorSelection($"{There}/user/echo").Ask<string>("anybody there?", within);
            return true;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(BlockingCollection<Address> told) => Receive<ConnectionEnded>(ended => told.Add(ended.Node));
    }

    private sealed class WarningListener : ReceiveActor
    {
        public WarningListener(ConcurrentQueue<Warning> warnings) => Receive<Warning>(warnings.Enqueue);
    }

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }
}
