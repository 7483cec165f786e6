namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>What a cluster is started with.</summary>
internal sealed record ClusterSettings
{
    /// <summary>How many nodes every measured cluster has.</summary>
    public const int Nodes = 3;

    /// <summary>How many ports any kind of cluster needs at most.</summary>
    public const int PortCount = 3 * Nodes;

    /// <summary>The folder in which each cluster gets a folder of its own; null for the one of the system's temporary files.</summary>
    public string? Directory { get; init; }

    /// <summary>The ports to listen on; null for free ones. Existing data needs those that it was written with.</summary>
    public IReadOnlyList<int>? Ports { get; init; }

    /// <summary>Whether clients of etcd connect to all of its nodes, and not to the leader alone.</summary>
    public bool AllEtcdEndpoints { get; init; }

    /// <summary>HOCON that nodes of AkkaRaft get on top of that of their system.</summary>
    public string Hocon { get; init; } = "";
}
