using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Journal;

/// <summary>Refers to a group's record by its place in the group's stream.</summary>
internal readonly record struct GroupRecord(RecordStream Stream, long Place)
{
    /// <summary>Whether the group has not deleted the record yet. Only a live record has a content and a size.</summary>
    public bool IsLive => Stream.Has(Place);

    public int SizeBytes => Stream.BytesAt(Place).Length;

    public Proto.Record Read() => Proto.Record.Parser.ParseFrom(Stream.BytesAt(Place));
}
