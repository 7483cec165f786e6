namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>The kinds of systems that are measured.</summary>
internal enum SystemKind
{
    /// <summary>Nodes of the program <c>akkaraft</c>.</summary>
    AkkaRaft,

    /// <summary>Nodes of <c>etcd</c>.</summary>
    Etcd,

    /// <summary>Only a client: the generated stub of etcd's API on one plain channel.</summary>
    Grpc,
}

/// <summary>A system that is compared with others.</summary>
/// <param name="Label">Its name in reports, which is unique within a run.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Program">The program that its nodes run.</param>
/// <param name="Hocon">Additional HOCON for its nodes, only for <see cref="SystemKind.AkkaRaft"/>.</param>
internal sealed record SystemUnderTest(string Label, SystemKind Kind, string Program, string Hocon = "")
{
    public const string EtcdLabel = "etcd";

    /// <summary>Whether each node of AkkaRaft serves its metrics, and is scraped once a second.</summary>
    public bool IsScraped { get; init; }

    /// <summary>Whether each node of AkkaRaft opens its port for etcd clients.</summary>
    public bool ServesEtcd { get; init; }

    /// <summary>Which client generates the load. For etcd, the stub needs less CPU time than dotnet-etcd.</summary>
    public SystemKind Client { get; init; } = Kind == SystemKind.Etcd ? SystemKind.Grpc : Kind;
}
