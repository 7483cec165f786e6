using System.Collections.Concurrent;
using Akka.Actor;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Coordination;

/// <summary>Shares one client between leases with the same contact points and timeout.</summary>
internal sealed class RaftLeaseClients : IExtension
{
    private readonly ActorSystem _system;
    private readonly ConcurrentDictionary<string, Lazy<KeyValueClient>> _clients = new();

    private RaftLeaseClients(ActorSystem system) => _system = system;

    public static RaftLeaseClients Of(ActorSystem system) => system.WithExtension<RaftLeaseClients, Provider>();

    public KeyValueClient For(RaftLeaseSettings settings)
    {
        var same = $"{string.Join(' ', settings.ContactPoints)} {settings.Client.Timeout}";
        return _clients.GetOrAdd(same, _ => new Lazy<KeyValueClient>(
            () => KeyValueClient.Create(_system, settings.Client, settings.ContactPoints),
            LazyThreadSafetyMode.ExecutionAndPublication)).Value;
    }

    private sealed class Provider : ExtensionIdProvider<RaftLeaseClients>
    {
        public override RaftLeaseClients CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
