using AkkaRaft.Core.Log;
using Google.Protobuf;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Journal;

/// <summary>
/// The live records of one group, oldest first. They are packed into byte arrays. As objects, small records took three times the memory,
/// and lived just long enough that only a full collection could free them.
/// </summary>
internal sealed class RecordStream
{
    // With spare chunks, each group would keep the most memory that it has ever needed, also after its removal.
    private readonly RecordQueue _packed = new(first: 0, maxSpareChunks: 0);

    /// <summary>The number of the last record, even if it has been deleted.</summary>
    public long Highest { get; private set; }

    public IEnumerable<GroupRecord> Records
    {
        get
        {
            for (var place = _packed.First; place < _packed.Next; place++)
            {
                yield return new GroupRecord(this, place);
            }
        }
    }

    public bool Has(long place) => place >= _packed.First;

    public ReadOnlySpan<byte> BytesAt(long place) => _packed[place].Span;

    public GroupRecord Append(Proto.Record content)
    {
        var record = new GroupRecord(this, _packed.Next);
        content.WriteTo(_packed.Append(content.CalculateSize()));
        Highest = content.Number;
        return record;
    }

    /// <summary>Deletes the records up to a number, and returns their size in bytes.</summary>
    public long DeleteUpTo(long number)
    {
        var deleted = Records.TakeWhile(record => record.Read().Number <= number).ToList();
        var sizeBytes = deleted.Sum(record => (long)record.SizeBytes);
        _packed.RemoveBefore(_packed.First + deleted.Count);
        return sizeBytes;
    }
}
