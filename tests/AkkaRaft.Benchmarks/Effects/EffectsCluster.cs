using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Hosting;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Benchmarks.Effects;

/// <summary>
/// Three hosts in this process, on TCP and SQLite, and their load. The first host writes, the second leads, and the third subscribes or
/// sends the commands that throw.
/// </summary>
internal sealed class EffectsCluster(Scenario scenario, IReadOnlyList<IHost> hosts)
{
    private const int TimersPerCommand = 1000;
    private const int WritesPerFailure = 99;

    private readonly RaftClient _writer = hosts[0].Services.GetRequiredService<RaftClient>();
    private readonly RaftClient _other = hosts[2].Services.GetRequiredService<RaftClient>();
    private long _writes;

    public static async Task<EffectsCluster> StartAsync(Scenario scenario, int timers, string folder, CancellationToken cancellation)
    {
        var ports = Ports.Free(ClusterSettings.Nodes);
        var hosts = ports.Select(port => Build(port, ports, folder)).ToList();
        await Task.WhenAll(hosts.Select(host => host.StartAsync(cancellation)));
        var cluster = new EffectsCluster(scenario, hosts);
        await cluster._writer.WhenReadyAsync(cancellation);
        for (var first = 0; scenario == Scenario.Timers && first < timers; first += TimersPerCommand)
        {
            var start = new StartTimers(first, Math.Min(TimersPerCommand, timers - first), TimeSpan.FromDays(1));
            await cluster._writer.ProposeAsync(start, cancellation);
        }

        return cluster;
    }

    /// <summary>Writes in a closed loop. The turn lasts until all events and failures have arrived.</summary>
    public async Task<Turn> WriteAsync(int clients, TimeSpan duration, CancellationToken cancellation)
    {
        var write = new Write("account-000017", "account-004711", 125.50m, Publishes: scenario == Scenario.Events);
        var before = _writes;
        var failures = new ConcurrentQueue<Task>();
        var subscriber = write.Publishes ? SubscribeAsync(await _other.LastEventPositionAsync(cancellation), cancellation) : null;
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
        {
            while (watch.Elapsed < duration)
            {
                await _writer.ProposeAsync(write, cancellation);
                if (Interlocked.Increment(ref _writes) % WritesPerFailure == 0 && scenario == Scenario.Throwing)
                {
                    failures.Enqueue(ThrowAsync(cancellation));
                }
            }
        }));
        await Task.WhenAll(failures);

        var writes = _writes - before;
        if (subscriber is not null)
        {
            // The event of this timer tells the subscriber that the turn is over.
            await _writer.ProposeAsync(new StartTimers(0, 1, TimeSpan.Zero), cancellation);
            if (await subscriber is var received && received != writes)
            {
                throw new BenchmarkException($"The subscriber received {received} events for {writes} writes.");
            }
        }

        return new Turn(writes, watch.Elapsed.TotalSeconds, Environment.CpuUsage.TotalTime.TotalSeconds);
    }

    /// <summary>Starts one timer at a time, and waits for its event. The delays vary, so that they hit all phases of a scheduler.</summary>
    public async Task<List<Lateness>> FireAsync(int timers, CancellationToken cancellation)
    {
        List<Lateness> results = [];
        var position = await _other.LastEventPositionAsync(cancellation);
        while (results.Count < timers)
        {
            var arrival = _other.SubscribeAsync<Fired>(position, contactPoint: null, cancellation)
                .Select(LatenessOf).FirstAsync(cancellation);
            var delay = TimeSpan.FromMilliseconds(30 + (30 * Random.Shared.NextDouble()));
            await _writer.ProposeAsync(new StartTimers(0, 1, delay), cancellation);
            results.Add(await arrival);
            position++;
        }

        return results;

        static Lateness LatenessOf(Published<Fired> fired) =>
            new((fired.Time - fired.Event.Due).TotalMilliseconds, (DateTimeOffset.UtcNow - fired.Event.Due).TotalMilliseconds);
    }

    private static IHost Build(int port, IReadOnlyList<int> ports, string folder)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRaftClient().AddAkka("effects", akka => akka.WithRaftLogging().WithRaft<ActingCounter>(raft =>
        {
            raft.ServerId = $"n{port}";
            raft.Priority = port == ports[1] ? 1 : 0;
            raft.AddMembers(ports.Select(member => $"n{member}=127.0.0.1:{member}"));
            raft.UseSqlite(Path.Combine(folder, $"{port}"));
        }));
        return builder.Build();
    }

    private Task<long> SubscribeAsync(long after, CancellationToken cancellation) =>
        _other.SubscribeAsync<ActingEvent>(after, contactPoint: null, cancellation)
            .TakeWhile(published => published.Event is Written).LongCountAsync(cancellation).AsTask();

    private async Task ThrowAsync(CancellationToken cancellation)
    {
        try
        {
            await _other.ProposeAsync(new Throw(), cancellation);
        }
        catch (CommandFailedException)
        {
            return;
        }

        throw new BenchmarkException("A command that throws has succeeded.");
    }
}
