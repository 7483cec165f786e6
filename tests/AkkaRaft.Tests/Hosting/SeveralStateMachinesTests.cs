using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Settings;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Tests.Hosting;

/// <summary>Hosts that run more than one state machine, in real time.</summary>
[Trait("Lane", "ci")]
public sealed class SeveralStateMachinesTests : IDisposable
{
    private const string Patient = "akka-raft { client.timeout = 1m, listen-before-forming = 1ms }";

    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-several-").FullName;
    private readonly IReadOnlyList<int> _ports = Ports.Free(2);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Each_has_its_own_cluster_client_and_checks_and_a_failed_one_harms_no_other()
    {
        await using TestHost first = NodeOf(0), second = NodeOf(1);
        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        using var store = new KeyValueClient(ClientOf(second, "key-value-store"));

        Assert.Equal(5, (await first.Client.ProposeAsync<long>(5L)).Result);
        Assert.Equal(700, (await ClientOf(second, "payments").ProposeAsync<long>(7L)).Result);
        await store.SetAsync("colour", "blue");

        Assert.Equal(5, await ClientOf(second, "tally").QueryAsync<long>("sum"));
        var status = await ClientOf(first, "payments").StatusAsync(AddressOf(1));
        Assert.Equal("app-payments", status.ClusterId);
        Assert.Equal([$"{AddressOf(0)}/user/raft-payments", $"{AddressOf(1)}/user/raft-payments"], status.Members.Select(m => m.Address));
        Assert.Equal(
            "raft-key-value-store", (await first.Services.GetRequiredService<IRequiredActor<KeyValueStore>>().GetAsync()).Path.Name);
        await first.PrintsAsync("payments/node1 term ");

        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => ClientOf(first, "payments").ProposeAsync<long>("no number"));
        await Eventually.IsTrueAsync("only the failed state machine to be unhealthy", async () =>
            await NamesAsync(first, HealthStatus.Unhealthy) is ["raft-payments-ready"]);
        Assert.Equal(5, (await NamesAsync(first, HealthStatus.Healthy)).Length);
        Assert.Equal(6, (await second.Client.ProposeAsync<long>(1L)).Result);

        // The operator can see the command that failed.
        var failed = (await ClientOf(first, "payments").StatusAsync(AddressOf(0))).StateMachineFailure!.Index;
        await foreach (var entry in ClientOf(first, "payments").ReadLogAsync(AddressOf(0), failed, failed))
        {
            Assert.Equal(new RaftLogEntry(failed, entry.Term, "command", "string", "\"no number\""), entry with { UtcTicks = 0 });
            failed = LogIndex.Zero;
        }

        Assert.Equal(LogIndex.Zero, failed);
        await using var outside = new TestHost(akka => akka.WithRemoting("127.0.0.1", 0)
            .AddHocon(Akka.Configuration.ConfigurationFactory.ParseString(Patient).WithKeyValue(), HoconAddMode.Append)
            .WithRaftClient(client => client.ContactPoints.Add(AddressOf(1))).WithRaftClient("key-value-store", _ => { }));
        await outside.StartAsync();
        using var remoteStore = new KeyValueClient(ClientOf(outside, "key-value-store"));
        Assert.Equal("blue", (await remoteStore.GetAsync("colour"))!.Value);
    }

    [Fact]
    public async Task A_state_machine_that_hangs_holds_up_no_other_and_all_keep_their_data_across_a_restart()
    {
        using var gate = new ManualResetEventSlim();
        await using (var node = Alone())
        {
            await node.StartAsync();
            var held = ClientOf(node, "slow").ProposeAsync<long>(2L);
            Assert.Equal(3, (await ClientOf(node, "quick").ProposeAsync<long>(3L)).Result);
            Assert.False(held.IsCompleted);
            gate.Set();
            await held;

            // No state machine is the default, so a request to its path is told where to go.
            var system = node.Services.GetRequiredService<ActorSystem>();
            var status = new Raft.Status { CorrelationId = 7 };
            var reply = await system.ActorSelection("/user/raft").Ask<Raft.Rejected>(status, TimeSpan.FromMinutes(1));
            Assert.Equal(7, reply.CorrelationId);
            Assert.Contains("/user/raft-slow, /user/raft-quick", reply.Message);
            Assert.Contains("'slow', 'quick'", Assert.Throws<InvalidOperationException>(() => node.Client).Message);
            Assert.Contains("'slow', 'quick'", Assert.Throws<InvalidOperationException>(() => ClientOf(node, "qiuck")).Message);
        }

        await using var restarted = Alone();
        await restarted.StartAsync();
        Assert.Equal(2, await ClientOf(restarted, "slow").QueryAsync<long>("sum"));
        Assert.Equal(3, await ClientOf(restarted, "quick").QueryAsync<long>("sum"));

        TestHost Alone() => new(akka => akka.AddHocon(Patient, HoconAddMode.Append)
            .WithRaft("slow", _ => new Gated(gate), raft => Local(raft, "slow"))
            .WithRaft("quick", _ => new Tally(new Step(1)), raft => raft.UseFileJournal(Path.Combine(_folder, "quick"))));
    }

    [Fact]
    public async Task A_section_in_HOCON_overrides_what_is_inherited()
    {
        const string hocon = "akka-raft { snapshot-entries = 7, priority = 3, state-machines.payments { priority = 4 } }";
        await using var node = new TestHost(akka => akka.AddHocon(hocon, HoconAddMode.Append)
            .WithRaft(NewTally, raft => Local(raft, "a"))
            .WithRaft("payments", NewTally, raft => raft.UseFileJournal(Path.Combine(_folder, "b"))));
        await node.StartAsync();

        var system = node.Services.GetRequiredService<ActorSystem>();
        var settings = RaftSettings.Of(system, "payments");

        Assert.Equal((7, 4, "only"), (settings.Protocol.SnapshotEntries, settings.Protocol.Priority, settings.ServerId.Value));
        Assert.Equal(Path.Combine(_folder, "b", "snapshots"), settings.SnapshotDirectory);
        Assert.Equal(3, RaftSettings.Of(system).Protocol.Priority);
    }

    [Fact]
    public Task The_same_class_twice_needs_a_name() => AssertRefusedAsync(
        akka => akka.WithRaft(NewTally, raft => Local(raft, "a")).WithRaft(NewTally, raft => Local(raft, "b")), "called twice for 'tally'");

    [Fact]
    public Task A_shared_data_directory_is_refused() => AssertRefusedAsync(
        akka => akka.WithRaft(NewTally, raft => Local(raft, "a")).WithRaft("b", NewTally, raft => Local(raft, "a")), "same data directory");

    [Fact]
    public Task A_shared_database_is_refused() => AssertRefusedAsync(
        akka => akka.WithRaft(NewTally, raft => raft.UseJournal(InOneDatabase(), Path.Combine(_folder, "a")))
            .WithRaft("b", NewTally, raft => raft.UseJournal(InOneDatabase(), Path.Combine(_folder, "b"))),
        "same journal");

    [Fact]
    public Task A_journal_is_not_inherited() => AssertRefusedAsync(
        akka => akka.WithRaft(NewTally, raft => Local(raft, "a")).WithRaft("b", NewTally, _ => { }),
        "b: The server has no durable journal");

    [Fact]
    public Task A_misspelled_key_in_a_section_is_refused() => AssertRefusedAsync(
        akka => akka.AddHocon("akka-raft.state-machines.b.priorty = 1", HoconAddMode.Append)
            .WithRaft("b", NewTally, raft => Local(raft, "b")),
        "b: akka-raft.priorty is not a setting");

    [Fact]
    public Task A_second_store_is_refused() => AssertRefusedAsync(
        akka => akka.WithRaft<KeyValueStore>(raft => Local(raft, "a")).WithRaft<KeyValueStore>("b", raft => Local(raft, "b")),
        "only one key-value store");

    [Theory]
    [InlineData("")]
    [InlineData("Payments")]
    [InlineData("a.b")]
    [InlineData("1st")]
    public Task An_invalid_name_is_refused(string name) =>
        AssertRefusedAsync(akka => akka.WithRaft(name, NewTally, raft => Local(raft, "a")), "cannot name a state machine");

    [Fact]
    public void A_name_may_have_32_characters()
    {
        Assert.Null(NamedSettings.WhyInvalid(new string('a', 32)));
        Assert.Contains("up to 32", NamedSettings.WhyInvalid(new string('a', 33)));
    }

    private static Tally NewTally(IServiceProvider services) => new(new Step(1));

    private static RaftJournal InOneDatabase() =>
        new(RaftJournal.SqlPlugin, RaftJournal.SqlSettings("PostgreSQL.15", "Host=db"), RaftJournal.SqlDefaults);

    private static RaftClient ClientOf(TestHost node, string name) => node.Services.GetRequiredKeyedService<RaftClient>(name);

    private static async Task<string[]> NamesAsync(TestHost node, HealthStatus status)
    {
        var report = await node.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Tags.Contains("raft"));
        return [.. report.Entries.Where(entry => entry.Value.Status == status).Select(entry => entry.Key)];
    }

    private static async Task AssertRefusedAsync(Action<AkkaConfigurationBuilder> akka, string words)
    {
        await using var node = new TestHost(akka);

        var refusal = await Assert.ThrowsAnyAsync<Exception>(node.StartAsync);

        Assert.Contains(words, refusal.Message);
    }

    private string AddressOf(int node) => $"akka.tcp://app@127.0.0.1:{_ports[node]}";

    private void Local(RaftServerOptions raft, string folder)
    {
        raft.ServerId = "only";
        raft.Members["only"] = "akka://app";
        raft.UseFileJournal(Path.Combine(_folder, folder));
    }

    private TestHost NodeOf(int node)
    {
        var data = Path.Combine(_folder, $"node{node + 1}");
        return new(
            akka => akka.AddHocon(Patient, HoconAddMode.Append)
                .WithRaft(NewTally, raft =>
                {
                    raft.ServerId = $"node{node + 1}";
                    raft.AddMembers(_ports.Select((port, member) => $"node{member + 1}=127.0.0.1:{port}"));
                    raft.UseSqlite(Path.Combine(data, "default"));
                })
                .WithRaft("payments", _ => new Tally(new Step(100)), raft =>
                {
                    raft.OnException = OnException.Halt;
                    raft.UseSqlite(Path.Combine(data, "payments"));
                })
                .WithRaft<KeyValueStore>(raft => raft.UseFileJournal(Path.Combine(data, "store"))),
            services => services.AddHealthChecks().AddRaft());
    }

    private sealed class Gated(ManualResetEventSlim gate) : StateMachine<long, long, string>(0)
    {
        public override (long, object?) Apply(long sum, long amount)
        {
            gate.Wait();
            return (sum + amount, sum + amount);
        }

        public override object? Query(long sum, string query) => sum;
    }
}
