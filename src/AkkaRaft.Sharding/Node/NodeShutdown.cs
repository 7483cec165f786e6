using Akka.Actor;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Node;

/// <summary>Takes a node through its graceful shutdown: it hands over all leaderships, and then stops the replicas.</summary>
internal sealed class NodeShutdown(NodeCore core, PlacementKeeper placement, ReplicaActors replicas, PeerNodes peers)
{
    private IActorRef? _awaitsHandOver;

    public void BeginHandOver()
    {
        core.BeginStop();

        // The others must know first. They would otherwise send each leadership back to this node, which the placement prefers.
        foreach (var peer in peers.All)
        {
            peers.SendHeartbeat(peer);
        }
    }

    public void OnHandOver(IActorRef replyTo)
    {
        _awaitsHandOver = replyTo;
        BeginHandOver();
    }

    public void OnTick()
    {
        if (_awaitsHandOver is { } waiting && core.HasHandedOver)
        {
            _awaitsHandOver = null;
            waiting.Tell(Akka.Done.Instance);
        }
    }

    public void OnStopReplicas(IActorRef replyTo)
    {
        placement.Close();
        core.Replicas.Close();
        replicas.StopAllAsync().PipeTo(replyTo, success: () => Akka.Done.Instance);
    }
}

/// <summary>Tells the node to pass on all its leaderships, and to reply when it has.</summary>
internal sealed record HandOver;

internal sealed record StopReplicas;
