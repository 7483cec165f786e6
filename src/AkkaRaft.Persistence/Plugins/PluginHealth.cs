using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>
/// Answers Akka's health checks with a read. Akka's own answer comes from the circuit breaker, which never opens here, so it would always
/// be Healthy.
/// </summary>
internal static class PluginHealth
{
    /// <summary>This outlasts an election, and ends before the 3 seconds of the recommended probe.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public static async Task<PersistenceHealthCheckResult> CheckAsync(ActorSystem system, string pluginId, CancellationToken cancellation)
    {
        try
        {
            var client = RaftPersistence.Get(system).For(pluginId);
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
            var why = $"The store has not answered within {Timeout.TotalSeconds} seconds."
                + " Check that a majority of its servers runs, and that their disks and links keep up with the load.";
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, why);
        }
        catch (Exception failure) when (failure is RaftRequestException or RaftConfigurationException or InvalidOperationException)
        {
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, failure.Message, failure);
        }
    }
}
