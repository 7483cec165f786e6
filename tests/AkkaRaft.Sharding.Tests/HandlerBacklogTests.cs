using Akka.Actor;
using Akka.Cluster.Sharding;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A handler is stuck at an event of one entity, and resumes later.</summary>
[Trait("Lane", "nightly-repairs")]
public sealed class HandlerBacklogTests : IAsyncLifetime
{
    private const string Stuck = "stuck";

    private RegionCluster Cluster { get; } = new(groups: 4) { Hocon = "akka-raft.max-event-backlog = 4KiB" };

    public Task InitializeAsync()
    {
        Relay.Released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Cluster.ConfigureAkka = akka => akka.WithRaftEventHandler<Deposited, Relay>("relay", "wallets");
        return Cluster.StartAsync(1, 2, 3);
    }

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    [Fact]
    public async Task A_handler_that_lags_shows_in_the_status_the_health_the_log_and_the_metrics()
    {
        // More than half of the limit.
        const int events = 16;
        using var metrics = await RegionMeter.OfAsync(Cluster, 1, 2, 3);
        for (var i = 0; i < events; i++)
        {
            await Cluster[1].ProposeAsync(Stuck, new Deposit(1m));
        }

        var status = await Cluster.AwaitAsync(1, "a problem", status => status.Groups.Any(group => group.Problem is not null));
        var lagging = Assert.Single(status.Groups, group => group.Problem is not null);
        Assert.Equal(Cluster[1].GroupOf(Stuck), lagging.Number);
        Assert.Contains("EventHandlerLags: the event handler 'relay' has", lagging.Problem);
        await Cluster.AwaitLogAsync("the event handler 'relay' has");
        await Eventually.IsTrueAsync("the metric", () => metrics.Sum("raft.region.event_handler.backlog", "relay") == events);
        await Eventually.IsTrueAsync("the kind", () => metrics.Sum("raft.region.problems_by_kind", "event_handler_lags") == 1);
        await Eventually.IsTrueAsync("a degraded node", async () =>
        {
            var nodes = await Task.WhenAll(Cluster.Hosts.Running.Select(node => Cluster.Hosts[node].HealthAsync("ready")));
            return nodes.Any(health => health.Status == HealthStatus.Degraded && health.Words.Contains("'relay'"));
        });

        Relay.Released.SetResult();

        await Cluster.AwaitAsync(1, "no problem", status => status.Groups.All(group => group.Problem is null));
        await Eventually.IsTrueAsync("no backlog", () => metrics.Sum("raft.region.event_handler.backlog", "relay") == 0);
    }

    [Fact]
    public async Task A_full_backlog_stops_only_its_group_and_a_handler_that_uses_the_actor_recovers_from_it()
    {
        var refusal = await Assert.ThrowsAsync<ProposalRejectedException>(async () =>
        {
            for (var i = 0; i < 100; i++)
            {
                await Cluster[1].ProposeAsync(Stuck, new Deposit(1m));
            }
        });
        Assert.Equal(RejectionReason.EventBacklog, refusal.Reason);
        Assert.Equal(RejectionReason.EventBacklog, Assert.IsType<Raft.Rejected>(await DepositByActorAsync()).Reason);
        foreach (var entity in Cluster.EntityPerGroup().Where(entity => Cluster[1].GroupOf(entity) != Cluster[1].GroupOf(Stuck)))
        {
            Assert.Equal(1m, await Cluster[1].ProposeAsync(entity, new Deposit(1m)));
        }

        Relay.Released.SetResult();

        await Eventually.IsTrueAsync("room for a command", async () => await DepositByActorAsync() is Raft.Committed);

        Task<Raft.Reply> DepositByActorAsync() =>
            Cluster[1].Actor.Ask<Raft.Reply>(new ShardingEnvelope(Stuck, new Deposit(1m)), Eventually.Timeout);
    }

    /// <summary>Answers each event with a command that publishes none.</summary>
    public sealed class Relay(ActorSystem system) : IRaftEventHandler<Deposited>
    {
        public static TaskCompletionSource Released { get; set; } = new();

        public async Task HandleAsync(Published<Deposited> published, CancellationToken cancellationToken)
        {
            if (published.Entity == Stuck)
            {
                await Released.Task.WaitAsync(cancellationToken);
            }

            var command = new ShardingEnvelope(published.Entity!, new DepositLater(1m, TimeSpan.FromDays(1)));
            Assert.IsType<Raft.Committed>(await RaftRegion.Get(system).Actor.Ask<Raft.Reply>(command, cancellationToken));
        }
    }
}
