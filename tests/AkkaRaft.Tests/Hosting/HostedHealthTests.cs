using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit.Abstractions;

namespace AkkaRaft.Tests.Hosting;

/// <summary>Hosts with a state machine that blocks, in real time and with the default settings.</summary>
[Trait("Lane", "ci")]
public sealed class HostedHealthTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-health-").FullName;
    private readonly IReadOnlyList<int> _ports = Ports.Free(3);
    private readonly TaskCompletionSource _released = new();
    private readonly List<TestHost> _nodes = [];
    private volatile string? _blocked;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _released.TrySetResult();
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_host_whose_Apply_hangs_hands_over_and_is_live_but_not_ready()
    {
        _nodes.AddRange(_ports.Select((_, node) => NodeOf(node)));
        await Task.WhenAll(_nodes.Select(node => node.StartAsync()));
        await _nodes[0].Client.ProposeAsync<long>(1L);
        await Eventually.IsTrueAsync("a leader", async () => (_blocked = (await _nodes[0].StatusAsync()).Leader?.Value) is not null);
        var hung = _nodes[_blocked![^1] - '1'];

        var waited = Stopwatch.StartNew();
        Assert.Equal(2, (await hung.Client.ProposeAsync<long>(1L)).Result);
        output.WriteLine($"Writes resumed after {waited.Elapsed.TotalSeconds:0.00} s.");

        await hung.PrintsAsync("is slow or blocked");
        await Eventually.IsTrueAsync("the checks", async () =>
            (await hung.HealthAsync("ready")).Words.Contains("is slow or blocked", StringComparison.Ordinal)
            && (await hung.HealthAsync("live")).Status == HealthStatus.Healthy);
        _released.SetResult();
        await Eventually.IsTrueAsync("the host to recover", async () => (await hung.HealthAsync("ready")).Status == HealthStatus.Healthy);
    }

    private TestHost NodeOf(int node) => new(
        akka => akka.WithRaftHealthChecks().WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(1)).WithRaft(
            _ => new Counter(() => (_blocked == $"node{node + 1}" ? _released.Task : Task.CompletedTask).Wait()),
            raft =>
            {
                raft.ServerId = $"node{node + 1}";
                raft.AddMembers(_ports.Select((port, member) => $"node{member + 1}=127.0.0.1:{port}"));
                raft.UseFileJournal(Path.Combine(_folder, raft.ServerId));
            }),
        services => services.AddHealthChecks());

    private sealed class Counter(Action beforeApply) : StateMachine<long, long, string>(0)
    {
        public override (long, object?) Apply(long sum, long amount)
        {
            beforeApply();
            return (sum + amount, sum + amount);
        }

        public override object? Query(long sum, string query) => sum;
    }
}
