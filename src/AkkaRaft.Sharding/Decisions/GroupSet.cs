using Google.Protobuf;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>A set of groups with one bit for each, so that a heartbeat stays small. The default is empty.</summary>
internal readonly record struct GroupSet(ByteString? Bits)
{
    public static GroupSet Of(IEnumerable<int> groups)
    {
        var positions = groups.Select(group => group - RegionGroup.Placement).ToList();
        var bits = new byte[positions.Count == 0 ? 0 : (positions.Max() / 8) + 1];
        foreach (var position in positions)
        {
            bits[position / 8] |= (byte)(1 << (position % 8));
        }

        return new GroupSet(ByteString.CopyFrom(bits));
    }

    public bool Contains(int group)
    {
        var position = group - RegionGroup.Placement;
        return Bits is not null && position / 8 < Bits.Length && (Bits[position / 8] & (1 << (position % 8))) != 0;
    }
}
