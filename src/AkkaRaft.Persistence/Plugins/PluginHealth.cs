using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>
/// Answers Akka's health checks from this node's writes and a read. Akka's own answer comes from the circuit breaker, which never opens
/// here, so it would always be Healthy.
/// </summary>
internal static class PluginHealth
{
    private const string Advice = "Check that a majority of the servers runs, and that their disks and links keep up with the load.";

    /// <summary>This outlasts an election, and ends before the 3 seconds of the recommended probe.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>This outlasts a failover and a few slow syncs. It is also how long Sharding waits for a write by default.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(5);

    public static async Task<PersistenceHealthCheckResult> CheckAsync(ActorSystem system, string pluginId, CancellationToken cancellation)
    {
        try
        {
            var client = RaftPersistence.Get(system).For(pluginId);

            // A store whose disks hang still answers reads.
            if (client.Store.Progress.Stall is var stall && stall >= MaxStall)
            {
                var why = $"Writes are waiting, and none has been confirmed for {(int)stall.TotalSeconds} seconds. {Advice}";
                return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, why);
            }

            using var timeout = new CancellationTokenSource(Timeout, client.Store.Raft.TimeProvider);
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
            await client.Store.ReadAsync(new Proto.Read { Stream = Streams.AllEvents }, deadline.Token).ConfigureAwait(false);

            // This is only Degraded, because an unhealthy node might never get the request whose write would clear it.
            return client.Writes.LastFailure is { } failure
                ? new PersistenceHealthCheckResult(PersistenceHealthStatus.Degraded, $"The last write failed. {failure.Message}", failure)
                : new PersistenceHealthCheckResult(PersistenceHealthStatus.Healthy, "The store has answered a read.");
        }
        catch (OperationCanceledException)
        {
            var why = $"The store has not answered within {Timeout.TotalSeconds} seconds. {Advice}";
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, why);
        }
        catch (Exception failure) when (failure is RaftRequestException or RaftConfigurationException or InvalidOperationException)
        {
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, failure.Message, failure);
        }
    }
}
