using AkkaRaft.Testing;

namespace AkkaRaft.Soak.Nodes;

/// <summary>The ports of a node. The others know only the public ones, on which the network's proxies listen.</summary>
internal sealed record NodePorts(int Public, int Listening, int PublicEtcd, int ListeningEtcd, int Http)
{
    public static NodePorts Take()
    {
        var ports = Ports.Free(5);
        return new NodePorts(ports[0], ports[1], ports[2], ports[3], ports[4]);
    }
}

/// <summary>All the settings of a node's process.</summary>
internal sealed record NodeSettings(SoakOptions Options, string Name, NodePorts Ports, string Directory, string Certificates)
{
    /// <summary>The name of all actor systems, which is also that of the program's.</summary>
    public const string SystemName = "akkaraft";

    /// <summary>The public port of each member.</summary>
    public SortedDictionary<string, int> Members { get; init; } = [];

    public Build Build { get; init; } = Build.First;

    public bool Join { get; init; }

    public string? RestoreFrom { get; init; }

    /// <summary>Whether <c>min-free-disk</c> is so high that any disk counts as full.</summary>
    public bool CountsDiskAsFull { get; init; }

    public static string AddressOf(int port) => $"akka.ssl.tcp://{SystemName}@127.0.0.1:{port}";

    /// <summary>
    /// The settings that all subjects share. Snapshots come every few seconds, so that the faults hit them. The limits are low, so that
    /// a run reaches them.
    /// </summary>
    public string Hocon() =>
        $$"""
        akka-raft.snapshot-entries = {{(Options.Subject == SubjectKind.Region ? 100 : 500)}}
        akka-raft.event-retention = 4MiB
        akka-raft.min-free-disk = {{(CountsDiskAsFull ? "1000000GiB" : "64MiB")}}
        akka.persistence.journal.file-journal.segment-size = 512KiB
        akka.remote.dot-netty.tcp { port = {{Ports.Listening}}, public-hostname = "127.0.0.1", public-port = {{Ports.Public}} }
        """;
}
