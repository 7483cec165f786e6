using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Pattern;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Inbox = AkkaRaft.Persistence.Tests.Harness.Inbox;

namespace AkkaRaft.Persistence.Tests.Plugins;

/// <summary>The plugins in a host and in a plain actor system.</summary>
[Trait("Lane", "nightly-persistence")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class SetupTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const string AsDefault =
        """
        akka.persistence.journal.plugin = "akka.persistence.journal.raft"
        akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.raft"
        """;

    private const string OurClass = "class = \"AkkaRaft.Persistence.Plugins.RaftWriteJournal, AkkaRaft.Persistence\"";
    private const string Breaker = "circuit-breaker.max-failures = 1000000, circuit-breaker.call-timeout = 25s";

    private readonly TestHosts _hosts = new();

    private string Contact => $"akka.tcp://app@127.0.0.1:{_hosts.PortOf(0)}";

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    [Fact]
    public async Task A_client_has_adapters_and_health_checks_that_ask_the_store_and_its_events_outlast_a_restart()
    {
        var client = await _hosts.StartAsync(
            1,
            akka => akka
                .WithRaftLogging()
                .AddHocon(Stores.Quiet, HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", 0)
                .WithRaftPersistenceClient(
                    options => options.ContactPoints.Add(Contact),
                    journal => journal.AddEventAdapter<Adapter>("test", [typeof(Labeled)]).WithHealthCheck(HealthStatus.Unhealthy)),
            Stores.AddHealthChecks);
        Assert.Equal(HealthStatus.Unhealthy, (await client.HealthAsync("ready")).Status);
        Assert.Contains("The store has not answered", (await client.HealthAsync("journal")).Words);

        var server = await _hosts.StartAsync(0, akka => akka.WithOwnStore(_hosts), Stores.AddHealthChecks);
        await Writer.WithAsync(client.System, "ann", new Labeled("one", ["tag"]));
        Assert.Equal(HealthStatus.Healthy, (await client.HealthAsync("ready")).Status);
        Assert.Equal(HealthStatus.Healthy, (await client.HealthAsync("journal")).Status);
        Assert.Equal(HealthStatus.Healthy, (await server.HealthAsync(RaftPersistence.Name)).Status);
        await server.PrintsAsync("maximum-frame-size = 2097152b");

        await _hosts.StopAsync(0);
        server = await _hosts.StartAsync(0, akka => akka.WithOwnStore(_hosts));
        Assert.Equal(["one"], await server.System.Queries().CurrentEventsByTag("tag", Offset.NoOffset()).EventsAsync(server.System));
    }

    [Fact]
    public async Task Contact_points_in_HOCON_reach_the_health_check_and_a_failed_write_degrades_it()
    {
        var hocon = $"akka.persistence.raft.contact-points = [\"{Contact}\"], akka-raft.state-machines.persistence.client.timeout = 5s";
        await _hosts.StartAsync(0, akka => akka.WithOwnStore(_hosts));
        var client = await _hosts.StartAsync(
            1,
            akka => akka
                .WithRemoting("127.0.0.1", 0)
                .WithRaftPersistenceClient(_ => { }, journal => journal.WithHealthCheck())
                .WithTestSettings(RaftPersistence.JournalId, hocon),
            Stores.AddHealthChecks);
        await RaftPersistence.Get(client.System).Client.WhenReadyAsync().WaitAsync(Eventually.Timeout);
        var writer = await Writer.WithAsync(client.System, "ann", "one");
        Assert.Equal(HealthStatus.Healthy, (await client.HealthAsync("ready")).Status);

        await _hosts.StopAsync(0);
        await Assert.ThrowsAnyAsync<RaftRequestException>(() => writer.PersistAsync("two"));
        await _hosts.StartAsync(0, akka => akka.WithOwnStore(_hosts));
        await RaftPersistence.Get(client.System).Client.WhenReadyAsync().WaitAsync(Eventually.Timeout);

        var (status, words) = await client.HealthAsync("journal");
        Assert.Equal(HealthStatus.Degraded, status);
        Assert.Contains("The last write failed", words);
        await Writer.WithAsync(client.System, "bob", "one");
        Assert.Equal(HealthStatus.Healthy, (await client.HealthAsync("journal")).Status);
    }

    [Fact]
    public async Task Settings_that_are_appended_later_apply_and_small_frames_work()
    {
        const string own =
            """
            akka.remote.dot-netty.tcp.maximum-frame-size = 280000b
            akka.actor.serializers.note = "AkkaRaft.Persistence.Tests.Harness.NoteSerializer, AkkaRaft.Persistence.Tests"
            akka.persistence.journal.raft.serializer = note
            """;
        var host = await _hosts.StartAsync(0, akka => akka
            .WithRaftLogging()
            .WithRaftPersistence(raft => Stores.OneServer(raft, _hosts))
            .AddHocon($"{Stores.Quiet}\n{own}", HoconAddMode.Append)
            .AddHocon(Akka.Persistence.Persistence.DefaultConfig(), HoconAddMode.Append));
        var writer = await Writer.WithAsync(host.System, "ann", new byte[200_000], new byte[200_000]);

        await Assert.ThrowsAsync<RejectedException>(() => writer.PersistAsync(new Note("unwritable")));
        await Assert.ThrowsAsync<RejectedException>(() => writer.PersistAsync(new byte[280_000]));
        Assert.Equal(2, (await Writer.RecoverAsync(host.System, "ann")).Count);
        await writer.SaveAsync(new byte[1_000_000]);
        Assert.Equal(new byte[1_000_000], (await Writer.StartAsync(host.System, "ann")).Offered?.Snapshot);
    }

    [Fact]
    public async Task With_the_settings_of_the_guide_an_event_can_have_almost_4_MB()
    {
        const string larger = "akka.remote.dot-netty.tcp.maximum-frame-size = 5MiB, akka-raft.max-command-size = 4MiB";
        await _hosts.StartAsync(0, akka => akka.WithOwnStore(_hosts, larger));
        var client = StartClient($"{larger}, akka.persistence.raft.contact-points = [\"{Contact}\"]");

        var writer = await Writer.WithAsync(client, "ann", new byte[3_999_000]);

        var rejected = await Assert.ThrowsAsync<RejectedException>(() => writer.PersistAsync(new byte[4_000_000]));
        Assert.EndsWith("the limit is 4000000.", rejected.Message);
        Assert.Equal([new byte[3_999_000]], await Writer.RecoverAsync(client, "ann"));
    }

    [Fact]
    public async Task A_backoff_supervisor_starts_an_actor_again_whose_recovery_has_found_no_store()
    {
        var client = StartClient(
            $"akka-raft.state-machines.persistence.client.timeout = 1s, akka.persistence.raft.contact-points = [\"{Contact}\"]");
        var outcomes = new Inbox(client);
        var props = Props.Create(() => new Reporter(outcomes.Actor));

        var supervised = BackoffSupervisor.Props(
            Backoff.OnStop(props, "account", TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30), randomFactor: 0.2, maxNrOfRetries: -1));
        client.ActorOf(supervised);

        Assert.Contains($"no answer from {Contact}", (await outcomes.NextAsync<QueryFailedException>()).Message);
        await _hosts.StartAsync(0, akka => akka.WithOwnStore(_hosts));
        await Eventually.IsTrueAsync("the recovery", async () => await outcomes.NextAsync() is RecoveryCompleted);
    }

    [Fact]
    public async Task An_actor_with_a_later_snapshot_in_another_store_continues_once_that_is_deleted()
    {
        var host = await _hosts.StartAsync(0, akka => akka
            .WithOwnStore(_hosts)
            .AddHocon("akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.inmem", HoconAddMode.Prepend));
        await Writer.WithAsync(host.System, "ann", "one");
        var later = new SnapshotMetadata("ann", 10, DateTime.UtcNow);
        await host.System.SnapshotStore().Ask(new SaveSnapshot(later, "state"), Eventually.Timeout);

        var conflict = await Assert.ThrowsAsync<WriteConflictException>(() => Writer.WithAsync(host.System, "ann", "eleven"));

        Assert.Contains("first delete those above number 1 there", conflict.Message);
        await host.System.SnapshotStore().Ask(new DeleteSnapshot(later), Eventually.Timeout);
        await Writer.WithAsync(host.System, "ann", "two");
    }

    [Fact]
    public async Task The_plugins_can_be_added_without_becoming_the_default_and_next_to_another_state_machine()
    {
        var host = await _hosts.StartAsync(0, akka => akka
            .WithTestSettings(RaftPersistence.JournalId)
            .WithRaft<Sum>(raft => Stores.OneServer(raft, _hosts))
            .WithRaftPersistence(raft => raft.UseSqlite(_hosts.PathOf("events")), isDefaultPlugin: false));

        await Writer.WithAsync(host.System, "in memory", "one");

        Assert.Empty(await host.System.Queries().CurrentPersistenceIds().ToListAsync(host.System));
    }

    [Fact]
    public async Task A_server_whose_log_would_use_this_journal_is_refused()
    {
        var inHost = await RefusalAsync(akka => akka.WithRaftPersistence(raft =>
        {
            raft.ServerId = "a";
            raft.AddMembers($"a=127.0.0.1:{_hosts.PortOf(0)}");
        }));
        var system = _hosts.StartSystem(PlainConfig(journal: ""));
        var inPlainSystem = Assert.Throws<RaftConfigurationException>(() => RaftSettings.Of(system, RaftPersistence.Name));

        Assert.Contains("The server has no durable journal", inHost);
        Assert.Contains("a server cannot keep its own log there", inPlainSystem.Message);
    }

    [Theory]
    [InlineData("akka-raft.state-machines.persistence.client.timeout = 40s", "journal.raft.circuit-breaker.call-timeout is 25s, but")]
    [InlineData("akka.persistence.snapshot-store.raft.circuit-breaker.call-timeout = 20s", "client.timeout, which is 20s")]
    [InlineData("akka.persistence.journal.raft.recovery-event-timeout = 10s", "raft.recovery-event-timeout is 10s, but it must be longer")]
    [InlineData("akka.persistence.query.journal.raft.refresh-interval = often", "refresh-interval is 'often', but a positive duration")]
    [InlineData("akka-raft.max-command-size = 10000", "the plugins need at least 270336")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 256000b", "maximum-frame-size = 2MiB on all nodes")]
    [InlineData("akka.persistence.raft.contact-points = \"akka.tcp://app@127.0.0.1:1\"", "a list is expected")]
    [InlineData($"my.journal {{ {OurClass} }}", "my.journal.namespace is missing, but each section needs its own")]
    [InlineData($"my.journal {{ {OurClass}, namespace = mine }}", "my.journal.circuit-breaker.max-failures is missing")]
    [InlineData($"my.journal {{ {OurClass}, {Breaker}, namespace = default }}", "akka.persistence.journal.raft has that namespace too")]
    [InlineData($"my.journal {{ {OurClass}, {Breaker}, namespace = \"a/b\" }}", "1 to 32 lower-case letters")]
    [InlineData($"my.journal {{ {OurClass}, contact-points = [] }}", "Set akka.persistence.raft.contact-points instead")]
    [InlineData("akka.persistence.journal.raft.namespace = mine", "set akka.persistence.raft.service instead")]
    [InlineData("akka.persistence.raft.namespace = mine", "It takes contact-points, service")]
    [InlineData("akka.persistence.query.journal.raft.namespace = mine", "It takes class, refresh-interval, write-plugin")]
    [InlineData("akka.persistence.query.journal.raft.write-plugin = akka.persistence.journal.inmem", "a journal on Raft is expected")]
    [InlineData("akka.persistence.journal.audit-raft.namespace = mine", "must equal akka.persistence.journal.audit-raft.namespace")]
    [InlineData("akka.persistence.raft.service.name = orders", "1 to 32 lower-case letters")]
    [InlineData("akka.persistence.raft.service = [orders]", "service is not a string, but 1 to 32 lower-case letters")]
    [InlineData("akka.persistence.journal.raft.circuit-breaker.call-timout = 1s", "It takes call-timeout, max-failures")]
    [InlineData("akka.persistence.journal.raft.serializer = unknown", "a name from akka.actor.serializers")]
    [InlineData("akka.loglevel = INFO", "check the ContactPoints of WithRaftPersistenceClient")]
    public async Task A_wrong_setting_stops_the_start_and_says_what_is_expected(string hocon, string words)
    {
        var refusal = await RefusalAsync(akka => akka
            .AddHocon(hocon, HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", 0)
            .WithRaftPersistenceNamespace("audit")
            .WithRaftPersistenceClient(_ => { }));

        Assert.Contains(words, refusal);
    }

    [Fact]
    public async Task A_namespace_without_a_store_or_a_client_stops_the_start() => Assert.Contains(
        "call WithRaftPersistence or WithRaftPersistenceClient", await RefusalAsync(akka => akka.WithRaftPersistenceNamespace("audit")));

    [Fact]
    public async Task Plain_HOCON_runs_a_server_and_a_client()
    {
        var system = _hosts.StartSystem(Raft.CreateSetup(PlainConfig(journal: "akka.persistence.journal.file-journal")));
        var settings = RaftSettings.Of(system, RaftPersistence.Name).WithStateOnDisk();
        var server = Raft.Start(system, RaftPersistence.CreateStateMachine, settings);
        var client = StartClient($"akka.persistence.raft.contact-points = [\"{Contact}\"]");

        await Writer.WithAsync(system, "ann", "one");

        Assert.Equal(["one"], await Writer.RecoverAsync(client, "ann"));
        await Raft.StopAsync(server);
    }

    [Fact]
    public async Task Without_a_host_each_actor_gets_the_reason_for_a_wrong_setting()
    {
        var system = StartClient("");

        foreach (var id in (string[])["ann", "bob"])
        {
            var failure = await Assert.ThrowsAsync<RaftConfigurationException>(() => Writer.StartAsync(system, id));
            Assert.Equal("akka.persistence.raft.contact-points", failure.Key);
        }

        var health = await Akka.Persistence.Persistence.Instance.Apply(system).CheckSnapshotStoreHealthAsync("");
        Assert.Equal(PersistenceHealthStatus.Unhealthy, health.Status);
    }

    [Fact]
    public async Task Two_services_share_a_store_but_none_of_their_namespaces()
    {
        var orders = await _hosts.StartAsync(0, akka => akka
            .WithOwnStore(_hosts, "akka.persistence.raft.service = orders")
            .WithRaftPersistenceNamespace("audit", journal => journal.AddEventAdapter<Adapter>("test", [typeof(Labeled)])));
        var billing = StartClient(
            $"{RaftPersistence.NamespaceHocon("audit")} akka.persistence.raft {{ service = billing, contact-points = [\"{Contact}\"] }}");

        foreach (var plugins in (string[])["raft", "audit-raft"])
        {
            var writer = await Writer.StartAsync(orders.System, "ann", plugins);
            await writer.SaveAsync("state");
            await writer.PersistAsync(new Labeled(plugins, []));
            var other = await Writer.StartAsync(billing, "ann", plugins);

            Assert.Null(other.Offered);
            Assert.Equal(1, await other.PersistAsync("of billing"));
            Assert.Equal([plugins], (await Writer.StartAsync(orders.System, "ann", plugins)).Replayed);
        }
    }

    [Fact]
    public async Task A_section_can_name_a_serializer_that_is_added_in_code()
    {
        var host = await _hosts.StartAsync(0, akka => akka
            .WithRaftLogging()
            .WithCustomSerializer("in-code", [], system => new NoteSerializer(system))
            .AddHocon($"{Stores.Quiet}, akka.persistence.journal.raft.serializer = in-code", HoconAddMode.Prepend)
            .WithRaftPersistence(raft => Stores.OneServer(raft, _hosts)));

        await Assert.ThrowsAsync<RejectedException>(() => Writer.WithAsync(host.System, "ann", new Note("unwritable")));
    }

    private ActorSystem StartClient(string hocon) => _hosts.StartSystem(
        ConfigurationFactory.ParseString($"{Stores.Quiet}, akka.loglevel = OFF\n{AsDefault}\n{hocon}")
            .WithFallback(RaftPersistence.DefaultConfig).WithFallback(Raft.ClientConfig));

    private Config PlainConfig(string journal) => ConfigurationFactory.ParseString(
        $$"""
        {{Stores.Quiet}}, akka.loglevel = OFF
        {{AsDefault}}
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{_hosts.PortOf(0)}} }
        akka-raft.state-machines.persistence.data-directory = {{HoconText.Quote(_hosts.PathOf("data"))}}
        akka-raft {
          server-id = a
          members { a = "127.0.0.1:{{_hosts.PortOf(0)}}" }
          state-machines.persistence.journal-plugin-id = "{{journal}}"
        }
        """).WithFallback(RaftPersistence.DefaultConfig);

    private async Task<string> RefusalAsync(Action<AkkaConfigurationBuilder> configure)
    {
        var starting = _hosts.StartAsync(0, akka => configure(akka.WithRaftLogging().AddHocon(Stores.Quiet, HoconAddMode.Prepend)));
        return (await Assert.ThrowsAsync<RaftStartException>(() => starting)).Message;
    }

    private sealed class Reporter(IActorRef outcomes) : UntypedPersistentActor
    {
        public override string PersistenceId => "account";

        protected override void OnRecover(object message) => outcomes.Tell(message);

        protected override void OnRecoveryFailure(Exception reason, object? message = null) => outcomes.Tell(reason);

        protected override void OnCommand(object message) => Unhandled(message);
    }

    private sealed class Sum() : StateMachine<long, long, string>(0)
    {
        public override (long State, object? Result) Apply(long state, long command) => (state + command, null);

        public override object? Query(long state, string query) => state;
    }
}
