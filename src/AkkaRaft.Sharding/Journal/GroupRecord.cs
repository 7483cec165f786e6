using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Journal;

/// <summary>A group's record. Both its stream and its batch refer to it.</summary>
internal sealed class GroupRecord(Proto.Record content)
{
    /// <summary>Null once the group has deleted it.</summary>
    public Proto.Record? Content { get; set; } = content;

    public int SizeBytes { get; } = content.CalculateSize();
}
