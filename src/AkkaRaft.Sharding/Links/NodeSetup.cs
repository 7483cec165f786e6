using Akka.Actor;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding.Links;

/// <summary>What a node of a region knows when it has opened its data directory.</summary>
internal sealed record NodeSetup
{
    public required string Name { get; init; }

    public required NodeId Self { get; init; }

    public required RaftRegionOptions Options { get; init; }

    /// <summary>What the settings of all groups have in common.</summary>
    public required RaftSettings Settings { get; init; }

    public required RaftClientSettings ClientSettings { get; init; }

    public required PayloadCodec Codec { get; init; }

    public required Func<IStateMachine> CreateEntities { get; init; }

    public required int RulesVersion { get; init; }

    public required IActorRef Journal { get; init; }

    public required string PlacementJournalId { get; init; }

    /// <summary>The node's copy of the placement; null if it is not in a region yet.</summary>
    public PlacementMap? Map { get; init; }

    /// <summary>The replicas that have records or a folder here, by <see cref="StreamOf"/>. The placement may have dropped some.</summary>
    public IReadOnlyList<string> Stored { get; init; } = [];

    /// <summary>Whether this node holds a restored backup that no region uses yet.</summary>
    public bool HasBackup { get; init; }

    public int Groups => Options.Groups!.Value;

    public string Directory => Options.DataDirectory!;

    public string GroupsDirectory => Path.Combine(Directory, "groups");

    public static string StreamOf(int group, ReplicaId replica) =>
        group == RegionGroup.Placement ? $"placement.{replica.Number}" : $"{group}.{replica.Number}";
}
