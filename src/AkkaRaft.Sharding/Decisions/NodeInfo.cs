using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>What a node knows about another from its heartbeats, or about itself.</summary>
internal sealed record NodeInfo(string Address, bool IsUp)
{
    public TimeSpan DownFor { get; init; }

    /// <summary>Whether Akka.Cluster lists the node's address, with the region's role. Only a new node needs that.</summary>
    public bool IsClusterMember { get; init; }

    public bool IsStopping { get; init; }

    /// <summary>The latest version of the state machine that the node's code supports.</summary>
    public int StateMachineVersion { get; init; }

    /// <inheritdoc cref="KnownNode.LatestFormat" />
    public int LatestFormat { get; init; } = ClusterFormat.Base;

    /// <summary>The version of the placement that the sets of groups refer to.</summary>
    public long MapVersion { get; init; }

    public NodeTrouble Trouble { get; init; }

    /// <summary>The groups whose replica there is not a caught-up voter.</summary>
    public GroupSet Behind { get; init; }

    /// <summary>The groups whose replica there is unhealthy, or has not applied its log yet.</summary>
    public GroupSet Unhealthy { get; init; }

    /// <summary>The node's replicas that have neither worked nor made progress for too long.</summary>
    public IReadOnlyList<Stuck> Stuck { get; init; } = [];

    /// <summary>Whether the node can store new replicas.</summary>
    public bool CanStore => IsUp && !IsSevere(Trouble);

    public static bool IsSevere(NodeTrouble trouble) => trouble >= NodeTrouble.PlacementNotSaved;

    public static string Describe(NodeTrouble trouble) => trouble switch
    {
        NodeTrouble.DiskFull => "its disk is full",
        NodeTrouble.JournalFails => "its journal fails",
        NodeTrouble.PlacementNotSaved => "it cannot save the placement",
        NodeTrouble.LittleSpace => "its free space is less than twice akka-raft.min-free-disk",
        _ => "a replica there has recently made no progress",
    };

    public static NodeInfo Of(string address, bool isUp, Heartbeat heartbeat) => new(address, isUp)
    {
        IsStopping = heartbeat.IsStopping,
        StateMachineVersion = heartbeat.StateMachineVersion,
        MapVersion = heartbeat.MapVersion,
        Trouble = heartbeat.Trouble,
        Behind = new GroupSet(heartbeat.Behind),
        Unhealthy = new GroupSet(heartbeat.Unhealthy),
        Stuck = heartbeat.Stuck,
    };
}
