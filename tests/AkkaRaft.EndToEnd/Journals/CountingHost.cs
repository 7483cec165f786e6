using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>A user's host with a cluster of one server, which adds up numbers.</summary>
/// <param name="useJournal">Selects the journal, given the data directory.</param>
internal sealed class CountingHost(Action<RaftServerOptions, string> useJournal) : IAsyncDisposable
{
    private readonly TestHosts _hosts = new();

    /// <summary>What the application adds before <c>WithRaft</c>.</summary>
    public Action<AkkaConfigurationBuilder> Before { get; set; } = _ => { };

    /// <summary>What the application adds after <c>WithRaft</c>.</summary>
    public Action<AkkaConfigurationBuilder> After { get; set; } = _ => { };

    public string Directory => _hosts.PathOf("data");

    public ActorSystem System => _hosts[0].System;

    /// <summary>Stops the host if it is running, and starts it.</summary>
    public async Task StartAsync()
    {
        await StopAsync();
        await _hosts.StartAsync(0, Configure, services => services.AddHealthChecks().AddRaft());
    }

    public async Task<string> RefusalAsync() => (await Assert.ThrowsAsync<RaftStartException>(StartAsync)).Message;

    public Task StopAsync() => _hosts.StopAsync(0);

    public Task<long> AddAsync(long amount) => _hosts[0].Client.ProposeAsync(new Increase(amount));

    public Task<RaftStatus> StatusAsync() => _hosts[0].StatusAsync();

    /// <summary>Adds 1 a few times, with enough snapshots that the server trims its journal.</summary>
    public async Task CauseTrimAsync()
    {
        for (var i = 0; i < 4; i++)
        {
            await AddAsync(1);
            await _hosts[0].Client.TakeSnapshotAsync("akka://app");
        }
    }

    /// <summary>Sends a command, which must stop the server instead of being acknowledged.</summary>
    public async Task AssertNextWriteStopsAsync(string why)
    {
        using var giveUp = new CancellationTokenSource();
        var write = _hosts[0].Client.ProposeAsync(new Increase(1), cancellationToken: giveUp.Token);
        await Eventually.IsTrueAsync("an answer or a stop", async () => write.IsCompleted || (await StatusAsync()).DownReason is not null);
        await giveUp.CancelAsync();

        await Assert.ThrowsAnyAsync<Exception>(() => write);
        Assert.Contains(why, (await StatusAsync()).DownReason);
        Assert.Equal(HealthStatus.Unhealthy, (await _hosts[0].HealthAsync("live")).Status);
    }

    public Task AwaitHealthAsync(HealthStatus status, string words = "") => Eventually.IsTrueAsync(
        $"the host to be {status} with '{words}'",
        async () => await _hosts[0].HealthAsync("ready") is var health && health.Status == status && health.Words.Contains(words));

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    private void Configure(AkkaConfigurationBuilder akka)
    {
        Before(akka);
        akka.AddHocon("akka.stdout-loglevel = OFF", HoconAddMode.Prepend)
            .WithRaftLogging()
            .WithRaftClient(client => client.Timeout = Eventually.Timeout)
            .WithRaft<Total>(raft =>
            {
                raft.ServerId = "only";
                raft.Members["only"] = "akka://app";
                raft.StartTimeout = Eventually.Timeout;
                useJournal(raft, Directory);
            });
        After(akka);
    }

    [JsonDerivedType(typeof(Increase), "increase")]
    private abstract record Request(long Amount);

    private sealed record Increase(long Amount) : Request(Amount), IReturns<long>;

    private sealed class Total() : StateMachine<long, Request, string>(0)
    {
        public override (long, object?) Apply(long state, Request command) => (state + command.Amount, state + command.Amount);

        public override object? Query(long state, string query) => state;
    }
}
