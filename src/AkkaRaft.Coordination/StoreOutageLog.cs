using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Coordination;

/// <summary>
/// Logs an error while a node cannot acquire leases. Sharding and singletons only retry, so their users would see nothing but timeouts.
/// </summary>
internal sealed class StoreOutageLog(ActorSystem system) : IExtension
{
    // A node may have a thousand shards, and each of them retries every few seconds.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private TimeSpan? _loggedAt;

    public static StoreOutageLog Of(ActorSystem system) => system.WithExtension<StoreOutageLog, Provider>();

    public void Report(Exception timeout)
    {
        lock (_gate)
        {
            var now = system.Scheduler.MonotonicClock;
            if (_loggedAt is { } last && now - last < Interval)
            {
                return;
            }

            _loggedAt = now;
        }

        BoundedLog.For(system, typeof(RaftLease)).Error(
            "This node cannot acquire leases, so its shards and singletons do not start, and messages to them time out. The store needs a"
            + " majority of its servers, and a new store needs all of them. In a rolling deployment, add the servers to all nodes first,"
            + " and turn the lease on in a second deployment. {Why}",
            timeout.Message);
    }

    private sealed class Provider : ExtensionIdProvider<StoreOutageLog>
    {
        public override StoreOutageLog CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
