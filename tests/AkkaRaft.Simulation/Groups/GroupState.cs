using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Simulation;

/// <summary>The state of a replica: a hash of its entries, the active version, and for the placement group the shipped register.</summary>
internal sealed class GroupState(bool isPlacement)
{
    /// <summary>Makes each snapshot take several chunks.</summary>
    private const int Padding = 1000;

    private readonly PlacementRegister _register = new();
    private Term _term;

    public LogIndex Index { get; private set; }

    public ulong Hash { get; private set; }

    public int Rules { get; private set; } = 1;

    public ClusterConfiguration Configuration { get; set; } = ClusterConfiguration.Empty;

    public MapMessage Stored => (MapMessage)_register.Query(new MapQuery());

    public void Apply(LogEntry entry)
    {
        Index = entry.Index;
        _term = entry.Term;
        Hash = new SimulationRandom(Hash + (ulong)entry.Term.Value).NextULong();
        switch (entry.Payload)
        {
            case ConfigurationChange change:
                Configuration = change.Configuration;
                break;
            case ActivateVersion rules:
                Rules = rules.Version;
                break;
            case Command command when isPlacement:
                _register.Apply(entry.Index, new MapMessage(Proto.Map.Parser.ParseFrom(command.Data.Span)));
                break;
        }
    }

    public (SnapshotMetadata Snapshot, byte[] File) Capture()
    {
        using var file = new MemoryStream();
        using var writer = new BinaryWriter(file);
        writer.Write(Hash);
        writer.Write(Rules);
        writer.Write(new byte[Padding]);
        _register.Capture().WriteTo(file);
        return (new SnapshotMetadata(Index, _term, Configuration, file.Length, $"{Hash:x}"), file.ToArray());
    }

    public void Restore(SnapshotMetadata snapshot, byte[] file)
    {
        using var reader = new BinaryReader(new MemoryStream(file));
        Hash = reader.ReadUInt64();
        Rules = reader.ReadInt32();
        reader.ReadBytes(Padding);
        _register.Restore(reader.BaseStream);
        Index = snapshot.LastIncludedIndex;
        _term = snapshot.LastIncludedTerm;
        Configuration = snapshot.Configuration;
    }
}
