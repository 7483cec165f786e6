using System.Diagnostics.Metrics;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Server.Applying;
using Google.Protobuf.WellKnownTypes;
using MessagePack;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Tests.Hosting;

[Trait("Lane", "ci")]
public sealed class HostedStateMachineTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-hosts-").FullName;
    private readonly string _cluster = $"c{Guid.NewGuid():N}";
    private readonly IReadOnlyList<int> _ports = Ports.Free(3);

    [Union(0, typeof(Packed))]
    public interface IPacked;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Commands_can_use_MessagePack_and_queries_Protobuf()
    {
        await using var node = await StartAsync(0, 1, () => new Sum(), akka => akka.WithRaftSerializer<IPacked>(
            100, command => MessagePackSerializer.Serialize(command), bytes => MessagePackSerializer.Deserialize<IPacked>(bytes)));

        Assert.Equal(2.5m, await node.Client.ProposeAsync(new Packed(2.5m)));
        Assert.Equal(5m, await node.Client.QueryAsync<decimal>(new Int32Value { Value = 2 }));
    }

    [Fact]
    public async Task A_failed_entry_shows_in_readiness_metric_and_log_until_it_is_skipped()
    {
        await using var node = await StartAsync(
            0, 1, () => new Ledger(), akka => akka.AddHocon("akka-raft.on-exception = halt", HoconAddMode.Prepend));
        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => node.Client.ProposeAsync(new Divide("missing", 1)));

        var index = (await node.StatusAsync()).StateMachineFailure!.Index;
        await AssertReportsAsync(node, $"failed on 1 of 1 servers at entry {index}: KeyNotFoundException", "failed_index", index.Value);

        await node.Client.SkipEntryAsync(index);
        Assert.Equal(1, await node.Client.ProposeAsync(new Deposit("a", 1)));
        await Eventually.IsTrueAsync("readiness", async () => (await node.HealthAsync("ready")).Status == HealthStatus.Healthy);
        await AwaitGaugeAsync("failed_index", 0);
    }

    [Fact]
    public async Task Divergence_shows_in_readiness_metric_and_log()
    {
        await using TestHost second = await StartAsync(1, 3, () => new Ledger()), third = await StartAsync(2, 3, () => new Ledger());
        await using var odd = await StartAsync(0, 3, () => new Ledger(bonus: 1));
        await second.Client.TransferLeadershipAsync(new Core.ServerId("node1"));
        await second.Client.ProposeAsync(new Deposit("a", 1));
        await second.Client.CompareStatesAsync();
        await Eventually.IsTrueAsync("the halt", async () => (await odd.StatusAsync()).Divergence is not null);

        var index = (await odd.StatusAsync()).Divergence!.FirstDifferent;
        await AssertReportsAsync(odd, $"to {index} give another state than the one that clients were", "diverged_index", index.Value);
    }

    private async Task AssertReportsAsync(TestHost node, string text, string gauge, long value)
    {
        await node.PrintsAsync(text);
        await Eventually.IsTrueAsync(text, async () => (await node.HealthAsync("ready")).Words.Contains(text));
        await Eventually.IsTrueAsync("liveness", async () => (await node.HealthAsync("live")).Status == HealthStatus.Healthy);
        await AwaitGaugeAsync(gauge, value);
    }

    private async Task AwaitGaugeAsync(string name, long expected)
    {
        var values = new List<long>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, self) => self.EnableMeasurementEvents(instrument) };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
        {
            if (instrument.Name == $"raft.state.{name}" && tags.ToArray().Any(tag => _cluster.Equals(tag.Value)))
            {
                values.Add(value);
            }
        });
        listener.Start();
        await Eventually.IsTrueAsync($"{name} = {expected}", () =>
        {
            listener.RecordObservableInstruments();
            return Task.FromResult(values.Contains(expected));
        });
    }

    private async Task<TestHost> StartAsync(int id, int members, Func<IStateMachine> create, Action<AkkaConfigurationBuilder>? more = null)
    {
        var node = new TestHost(
            akka =>
            {
                more?.Invoke(akka);
                akka.WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(1)).WithRaft(_ => create(), raft =>
                {
                    (raft.ClusterId, raft.ServerId) = (_cluster, $"node{id}");
                    raft.AddMembers(_ports.Take(members).Select((port, i) => $"node{i}=127.0.0.1:{port}"))
                        .UseFileJournal($"{_folder}/{id}");
                });
            },
            services => services.AddHealthChecks().AddRaft());
        await node.StartAsync();
        return node;
    }

    [MessagePackObject]
    public sealed record Packed([property: Key(0)] decimal Amount) : IPacked, IReturns<decimal>;

    private sealed class Sum() : StateMachine<decimal, IPacked, Int32Value>(0)
    {
        public override (decimal, object?) Apply(decimal state, IPacked command) => (state += ((Packed)command).Amount, state);

        public override object? Query(decimal state, Int32Value query) => state * query.Value;
    }
}
