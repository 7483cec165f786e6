using Akka.Actor;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// Tells the seed nodes that this node has a region, while it still opens its data. That can take minutes, and empty seed nodes would form
/// a second region meanwhile. Once this node is a member of the Akka.Cluster, its silence is enough to hold them back.
/// </summary>
internal static class OpeningNotice
{
    /// <summary>Starts to send the notice, or returns null if the node has no region. Cancel the result when the data is open.</summary>
    public static ICancelable? Start(ActorSystem system, NodeSetup setup)
    {
        var history = setup.Data.History;
        if (history == 0)
        {
            return null;
        }

        // The notice names no node, so it brings up no link. Its sender only supplies this node's address.
        var notice = new LinkMessage(new Proto.Envelope { Version = RegionSerializer.Format, History = history });
        var path = $"/user/{RegionRequest.ActorNameOf(setup.Name)}/{RegionActor.NodeName}";
        var cluster = new ClusterMembers(system, setup.Options.Role);
        return system.Scheduler.Advanced.ScheduleRepeatedlyCancelable(TimeSpan.Zero, setup.Settings.Protocol.HeartbeatInterval, () =>
        {
            foreach (var seed in cluster.SeedsWhileJoining())
            {
                system.ActorSelection(seed + path).Tell(notice, setup.Journal);
            }
        });
    }
}
