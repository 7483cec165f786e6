using Akka.Actor;
using AkkaRaft.Server.Health;
using AkkaRaft.Sharding.Node;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>The health of a region's node. It asks only the node's actor, so it wakes no group.</summary>
internal sealed class RegionHealth : HostHealth
{
    private volatile IActorRef? _node;

    public void Watch(IActorRef node) => _node = node;

    protected override Task<HostCondition> AskAsync() =>
        _node?.Ask<HostCondition>(new GetCondition(), Patience) ?? Task.FromResult(HostCondition.Waiting(Starting));
}
