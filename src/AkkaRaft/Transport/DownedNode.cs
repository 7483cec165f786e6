using System.Runtime.CompilerServices;
using Akka.Actor;

namespace AkkaRaft.Transport;

/// <summary>Detects that Akka.Cluster has downed a node that keeps running.</summary>
internal static class DownedNode
{
    /// <summary>
    /// What the operator is told about a downed node. A restart loses what the node knows about the disks of the others, so the restart
    /// must wait until they are back. They may be unable to join Akka.Cluster until then, because a downed node admits nobody.
    /// </summary>
    public const string Description =
        "Akka.Cluster has downed this node. Its replicas keep working, but it runs no Sharding or Singletons. Restart it once Raft is"
        + " ready on all nodes that have their data, even if they have not joined Akka.Cluster";

    /// <summary>
    /// Whether Akka.Cluster has downed this node. A graceful shutdown also stops Akka.Cluster, but does not count. Thread-safe.
    /// </summary>
    public static bool Is(ActorSystem system) =>
        system.Settings.HasCluster && HasClusterEnded(system) && CoordinatedShutdown.Get(system).ShutdownReason is null;

    // This is never inlined, so that the Akka.Cluster assembly loads only if needed.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool HasClusterEnded(ActorSystem system) => ClusterNodes.HasEnded(system);
}
