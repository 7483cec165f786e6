using System.Collections.Immutable;
using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.FileSystem;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Placement;

/// <summary>Converts the placement to and from its message, and keeps a node's copy in a file.</summary>
internal static class MapFormat
{
    private const string FileName = "placement";

    public static string PathIn(string directory) => Path.Combine(directory, FileName);

    public static Proto.Map Write(PlacementMap map)
    {
        var positions = map.Nodes.Index().ToDictionary(node => node.Item.Id, node => (uint)node.Index);
        return new Proto.Map
        {
            Format = RegionSerializer.Format,
            History = map.History,
            Version = map.Version,
            Nodes = { map.Nodes.Select(node => new Proto.Node { Id = node.Id.Value, Address = node.Address, State = (int)node.State }) },
            Groups = { map.Groups.Select(WriteGroup) },
            IsRestored = map.IsRestored,
            Origin = map.Origin,
            Abandoned = { map.Abandoned.Select(node => node.Value) },
            Retired = { map.Retired.Select(node => node.Value) },
            FirstNodes = { map.FirstNodes.Select(node => node.Value) },
            SampleGroups = { map.SampleGroups },
            ClusterFormat = ProtoWriter.WriteFormat(map.Format),
            FirstClusterFormat = ProtoWriter.WriteFormat(map.FirstFormat),
        };

        Proto.Group WriteGroup(GroupPlacement group) => new()
        {
            Replicas = { Pack(group.Replicas) },
            Leaving = { Pack(group.Leaving) },
            Seed = (uint)(group.Seed?.Number ?? 0),
            History = group.History,
            Generation = (uint)(group.Generation > group.Newest.Number ? group.Generation : 0),
            OpenChanges = (uint)group.OpenChanges,
        };

        IEnumerable<uint> Pack(ImmutableArray<ReplicaId> replicas) =>
            replicas.SelectMany(replica => new[] { positions[replica.Node], (uint)replica.Number });
    }

    /// <exception cref="SerializationException">The map is invalid, or another version wrote it.</exception>
    public static PlacementMap Read(Proto.Map map)
    {
        RegionSerializer.RequireFormat(map.Format, "The placement");
        var isValid = map is { History: > 0, Version: > 0, Groups.Count: > 1, FirstNodes.Count: > 0 }
            && map.Nodes.DistinctBy(node => node.Id).Count() == map.Nodes.Count
            && map.Nodes.All(node => Address.TryParse(node.Address, out _))
            && map.Groups.All(group => group.Replicas.Count == 2 * PlacementMap.ReplicasOn(map.FirstNodes.Count));
        if (!isValid)
        {
            throw new SerializationException("The placement is incomplete.");
        }

        var nodes = map.Nodes.Select(node => new PlacedNode(new NodeId(node.Id), node.Address, (RegionNodeState)node.State));
        return new PlacementMap(map.History, map.Version, [.. nodes], [.. map.Groups.Select(group => Read(group, map))])
        {
            IsRestored = map.IsRestored,
            Origin = map.Origin,
            Abandoned = [.. map.Abandoned.Select(node => new NodeId(node))],
            Retired = [.. map.Retired.Select(node => new NodeId(node))],
            FirstNodes = [.. map.FirstNodes.Select(node => new NodeId(node))],
            SampleGroups = [.. map.SampleGroups],
            Format = ProtoReader.ReadFormat(map.ClusterFormat),
            FirstFormat = ProtoReader.ReadFormat(map.FirstClusterFormat),
        };
    }

    public static void Save(PlacementMap map, string directory)
    {
        var path = PathIn(directory);
        using var file = new DurableFile($"{path}.tmp");
        file.Write(JournalRecord.Seal(Write(map)));
        file.Keep(path);
    }

    /// <summary>Reads the node's copy, or returns null if it has none yet.</summary>
    /// <exception cref="DataDamagedException">The file's checksum does not match.</exception>
    public static PlacementMap? Load(string directory)
    {
        var path = PathIn(directory);
        try
        {
            return File.Exists(path) ? Read(Proto.Map.Parser.ParseFrom(JournalRecord.Open(File.ReadAllBytes(path), FileName))) : null;
        }
        catch (DataDamagedException cause)
        {
            throw new DataDamagedException($"The file {path} is damaged: its checksum does not match.", cause);
        }
    }

    private static GroupPlacement Read(Proto.Group group, Proto.Map map)
    {
        var read = new GroupPlacement(Unpack(group.Replicas, map), Unpack(group.Leaving, map))
        {
            History = group.History,
            Generation = (int)group.Generation,
            OpenChanges = (int)group.OpenChanges,
        };
        if (group.Seed == 0)
        {
            return read;
        }

        return read.All.Where(replica => replica.Number == group.Seed).ToList() is [var seed, ..]
            ? read with { Seed = seed }
            : throw new SerializationException("The placement has a group whose only copy is none of its replicas.");
    }

    private static ImmutableArray<ReplicaId> Unpack(IEnumerable<uint> numbers, Proto.Map map) =>
    [
        .. numbers.Chunk(2).Select(pair => pair is [var node, var number] && node < map.Nodes.Count
            ? new ReplicaId(new NodeId(map.Nodes[(int)node].Id), (int)number)
            : throw new SerializationException("The placement has a replica on an unknown node.")),
    ];
}
