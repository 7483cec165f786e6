using Akka.Actor;
using AkkaRaft.Core.Identity;
using AkkaRaft.Data;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Links;

/// <summary>What a node of a region knows when it has opened its data directory.</summary>
internal sealed record NodeSetup : LinkSetup
{
    public NodeSetup(LinkSetup links)
        : base(links)
    {
    }

    public required DataDirectory Data { get; init; }

    /// <summary>Runs the long work of all groups, such as snapshots.</summary>
    public required TaskScheduler Background { get; init; }

    /// <summary>The user's class.</summary>
    public required Type EntityType { get; init; }

    public required Func<IStateMachine> CreateEntities { get; init; }

    public required int StateMachineVersion { get; init; }

    /// <summary>Identifies the node's code. See <see cref="RaftStatus.BuildId"/>.</summary>
    public string BuildId { get; init; } = "";

    public required IActorRef Journal { get; init; }

    public required string PlacementJournalId { get; init; }

    /// <summary>The node's copy of the placement; null if it is not in a region yet.</summary>
    public PlacementMap? Map { get; init; }

    /// <summary>The replicas that have records or a folder here, by their streams. The placement may have dropped some.</summary>
    public IReadOnlyList<string> Stored { get; init; } = [];

    /// <summary>The path of the backup that this node has restored, if no region uses it yet; otherwise null.</summary>
    public string? Backup { get; init; }

    public bool HasBackup => Backup is not null;

    /// <summary>The <see cref="PlacementMap.FirstHistory"/> of the region that this backup was taken from, or 0.</summary>
    public long BackupOrigin { get; init; }

    /// <summary>Whether a node without a placement only waits for an existing region, or for one that another node restores.</summary>
    public bool Joins { get; init; }

    public override bool IsProxy => false;

    public override long Written => Data.Journal.LastConfirmed;

    public override PeerPromises Promises => Data.Promises.Table;

    public string Directory => Data.Path;

    public string GroupsDirectory => GroupsIn(Directory);

    public static string GroupsIn(string directory) => Path.Combine(directory, "groups");

    public static string StreamOf(int group, ReplicaId replica) => StreamOf(group, replica.Number);

    public static string StreamOf(int group, int number) => group == RegionGroup.Placement ? $"placement.{number}" : $"{group}.{number}";

    /// <summary>Reads the name of a replica's stream. Returns null for any other.</summary>
    public static (int Group, int Number)? ReplicaOf(string stream) => stream.Split('.') switch
    {
        ["placement", var text] when int.TryParse(text, out var number) => (RegionGroup.Placement, number),
        [var first, var second] when ushort.TryParse(first, out var group) && int.TryParse(second, out var number) => (group, number),
        _ => null,
    };
}
