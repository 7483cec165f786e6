using Akka.Actor;
using Akka.Cluster;

namespace AkkaRaft.Benchmarks.Sharding;

/// <summary>A sharded entity that answers with the port of its host. It has no state to recover, which favors Sharding.</summary>
internal sealed class PortEntity : ReceiveActor
{
    public PortEntity()
    {
        var port = Cluster.Get(Context.System).SelfAddress.Port!.Value;
        Receive<string>(_ => Sender.Tell(port));
    }
}
