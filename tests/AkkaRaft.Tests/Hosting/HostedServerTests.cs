using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Hosting;
using AkkaRaft.Coordination;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Tests.Hosting;

/// <summary>A cluster of one server in a host, on a journal in SQLite, in real time.</summary>
[Trait("Lane", "ci")]
public sealed class HostedServerTests : IDisposable
{
    private const string OfTheFile =
        """
        akka-raft {
          cluster-id = of-the-file
          server-id = of-the-file
          heartbeat-interval = 40ms
          members { of-the-file = "akka://elsewhere", another = "akka://elsewhere/user/other" }
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-host-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_server_starts_first_with_its_options_and_services_and_a_fault_makes_it_unhealthy()
    {
        RaftStatus? atStart = null;
        await using var node = new TestHost(
            akka => akka.AddHocon(OfTheFile, HoconAddMode.Append).WithRaft<Tally>(Configure).WithActors(async (_, registry) =>
            {
                var raft = await registry.GetAsync<Raft>();
                atStart = (await raft.Ask<Raft.StatusReply>(new Raft.Status(), TimeSpan.FromSeconds(30))).Status;
            }),
            services =>
            {
                services.AddSingleton(new Step(10));
                services.AddHealthChecks().AddRaft();
            });
        await node.StartAsync();

        var status = atStart!;
        Assert.Null(status.DownReason);
        Assert.Equal(("of-the-code", "only"), (status.ClusterId, status.Server.Value));
        Assert.Equal([new RaftMember(new ServerId("only"), "akka://app")], status.Members);
        Assert.True(status.TakesSnapshots);
        var settings = RaftSettings.Of(node.Services.GetRequiredService<ActorSystem>());
        Assert.Equal(TimeSpan.FromMilliseconds(40), settings.Protocol.HeartbeatInterval);
        Assert.Equal(TimeSpan.FromMilliseconds(200), settings.Protocol.ElectionTimeoutMin);
        Assert.Equal(_folder, settings.DiskDirectory);

        Assert.Equal(50, (await node.Client.ProposeAsync<long>(5L)).Result);
        await Eventually.IsTrueAsync(
            "the server to be ready", async () => (await node.HealthAsync("ready")).Status == HealthStatus.Healthy);
        Assert.Equal(HealthStatus.Healthy, (await node.HealthAsync("live")).Status);

        var refused = node.Client.ProposeAsync<long>("no number");
        await Eventually.IsTrueAsync(
            "the failure of the state machine to be reported",
            async () => await node.HealthAsync("ready") is (HealthStatus.Unhealthy, var words) && words.Contains("failed on 1 of 1 servers"));
        Assert.Equal(HealthStatus.Healthy, (await node.HealthAsync("live")).Status);

        // Akka's loggers are actors, so a line may arrive after the event that it reports.
        await Eventually.IsTrueAsync("the fault's line in the log", () => Task.FromResult(node.ServerLines.Any(IsFault)));
        var fault = node.ServerLines.First(IsFault);
        Assert.Equal(("of-the-code", "only"), (fault["Cluster"], fault["Server"]));
        Assert.True(fault["Term"] is long and > 0, $"The term is {fault["Term"]}.");
        Assert.StartsWith(
            $"only term {fault["Term"]}: the state machine has halted: it failed on 1 of 1 servers at entry ", fault["Text"]!.ToString());
        _ = refused.ContinueWith(task => task.Exception, TaskScheduler.Default);

        static bool IsFault(IReadOnlyDictionary<string, object?> line) =>
            $"{line["Text"]}".Contains("the state machine has halted", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_with_the_key_value_store_keeps_leases_whose_options_win_over_HOCON()
    {
        var lease = new RaftLeaseOptions { TimeToLive = TimeSpan.FromSeconds(40) };
        await using var node = new TestHost(akka => akka.AddHocon($"{lease.ConfigPath}.heartbeat-timeout = 50s", HoconAddMode.Append)
            .WithRaftLease(lease).WithRaft<KeyValueStore>(Configure));
        await node.StartAsync();
        var provider = LeaseProvider.Get(node.Services.GetRequiredService<ActorSystem>());

        var mine = provider.GetLease("one", lease.ConfigPath, "me");

        Assert.Equal(TimeSpan.FromSeconds(40), mine.Settings.TimeoutSettings.HeartbeatTimeout);
        Assert.True(await mine.Acquire());
        Assert.False(await provider.GetLease("one", lease.ConfigPath, "another").Acquire());
    }

    [Fact]
    public Task An_unbounded_journal_is_refused() => AssertRefusedAsync(
        akka => akka.WithRaft(_ => new Tally(new Step(1)), raft =>
        {
            Configure(raft);
            raft.SnapshotDirectory = "";
        }),
        "RaftServerOptions.SnapshotDirectory is empty",
        "Choose a folder");

    [Fact]
    public Task A_state_machine_without_snapshots_is_refused_likewise() => AssertRefusedAsync(
        akka => akka.WithRaft<Counter>(Configure), "The state machine is Counter", nameof(ISnapshotStateMachine));

    [Fact]
    public Task A_state_machine_that_is_given_out_twice_is_refused()
    {
        var one = new Tally(new Step(1));
        return AssertRefusedAsync(akka => akka.WithRaft(_ => one, Configure), "the same Tally twice");
    }

    [Fact]
    public Task A_state_machine_whose_services_are_missing_is_refused_at_the_start() =>
        AssertRefusedAsync(akka => akka.WithRaft<Tally>(Configure), nameof(Step), nameof(Tally));

    private void Configure(RaftServerOptions raft)
    {
        raft.ClusterId = "of-the-code";
        raft.ServerId = "only";
        raft.Members["only"] = "akka://app";
        raft.ElectionTimeoutMin = TimeSpan.FromMilliseconds(200);
        raft.OnException = OnException.Halt;
        raft.UseSqlite(_folder);
    }

    [Fact]
    public async Task A_client_of_other_hosts_is_refused_without_remoting()
    {
        using var system = Akka.Actor.ActorSystem.Create("local");

        var refusal = Assert.Throws<ArgumentException>(() => RaftClient.Create(system, "akka.tcp://app@127.0.0.1:5001"));

        Assert.Contains("has no remoting. Call WithRemoting", refusal.Message);
        await system.Terminate();
    }

    private static async Task AssertRefusedAsync(Action<AkkaConfigurationBuilder> akka, params string[] words)
    {
        await using var node = new TestHost(akka);

        var refusal = await Assert.ThrowsAnyAsync<Exception>(node.StartAsync);

        Assert.DoesNotContain("\n", refusal.Message);
        Assert.All(words, word => Assert.Contains(word, refusal.Message));
    }
}
