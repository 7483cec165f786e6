using Akka.Actor;
using AkkaRaft.Server.Health;
using AkkaRaft.Sharding.Node;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>The health of a region's node. It asks only the node's actor, so it wakes no group.</summary>
internal sealed class RegionHealth : HostHealth
{
    protected override Task<HostCondition> AskAsync(IActorRef node) => node.Ask<HostCondition>(new GetCondition(), Patience);
}
