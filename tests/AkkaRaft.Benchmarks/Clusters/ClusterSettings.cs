using AkkaRaft.Testing.Machines;

namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>The settings of a cluster.</summary>
internal sealed record ClusterSettings
{
    /// <summary>How many nodes every measured cluster has.</summary>
    public const int Nodes = 3;

    /// <summary>How many ports any kind of cluster needs at most.</summary>
    public const int PortCount = 3 * Nodes;

    /// <summary>The variable with which this program tunes its clients.</summary>
    public const string ArrayPoolSize = "DOTNET_SYSTEM_BUFFERS_SHAREDARRAYPOOL_MAXARRAYSPERPARTITION";

    /// <summary>The changes to the environment of a measured node, which runs with the runtime's defaults.</summary>
    public static IReadOnlyDictionary<string, string?> NodeEnvironment { get; } =
        new Dictionary<string, string?> { [ArrayPoolSize] = null };

    /// <summary>The folder in which each cluster gets its own subfolder; null for the system's temporary folder.</summary>
    public string? Directory { get; init; }

    /// <summary>The ports to listen on; null for free ones. Existing data needs those that it was written with.</summary>
    public IReadOnlyList<int>? Ports { get; init; }

    /// <summary>Whether clients of etcd connect to all of its nodes, and not to the leader alone.</summary>
    public bool AllEtcdEndpoints { get; init; }

    /// <summary>Whether all connections use TLS, with a certificate on both sides.</summary>
    public bool Tls { get; init; }

    /// <summary>HOCON that AkkaRaft nodes get in addition to that of their system.</summary>
    public string Hocon { get; init; } = "";

    /// <summary>After how many entries a node takes a snapshot; null for each system's default.</summary>
    public int? SnapshotEntries { get; init; }

    /// <summary>A machine for each node; null to run them all on loopback.</summary>
    public IReadOnlyList<TestMachine>? Machines { get; init; }

    public string HostOf(int node) => Machines?[node].Ipv4 ?? Certificates.Host;
}
