using AkkaRaft.Messages;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Wire;
using Google.Protobuf;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Journal;

/// <summary>
/// The live records of all groups, and the batches of the node's journal that hold them. The journal can only lose its oldest batches. So
/// their few live records are copied forward, as in TiKV's raft-engine, and an idle group never holds back the others.
/// </summary>
/// <remarks>Records stay in memory until their group deletes them. The groups' snapshots limit how many that is.</remarks>
internal sealed class GroupStreams
{
    /// <summary>The journal may hold this many dead bytes in addition to as many as are live.</summary>
    public const long SlackBytes = 4 * 1024 * 1024;

    private const string OwnerManifest = "jo";

    private readonly Dictionary<string, RecordStream> _streams = [];
    private readonly Queue<StoredBatch> _batches = new();

    public long LastPosition { get; private set; }

    public long TrimmedUpTo { get; private set; }

    public long LiveBytes { get; private set; }

    public long StoredBytes { get; private set; }

    public IEnumerable<string> Names => _streams.Keys;

    public bool NeedsTrimming => StoredBytes > (2 * LiveBytes) + SlackBytes;

    /// <summary>Rebuilds the streams from a replay of the journal.</summary>
    /// <param name="batches">The journal's records with their positions.</param>
    /// <param name="highest">The highest position ever written.</param>
    /// <exception cref="DataDamagedException">A batch is missing.</exception>
    public static GroupStreams Load(IReadOnlyList<(long Position, Proto.Batch Batch)> batches, long highest)
    {
        var trimmedUpTo = batches is [.., var (_, last)] ? last.TrimmedUpTo : 0;
        var streams = new GroupStreams { LastPosition = trimmedUpTo, TrimmedUpTo = trimmedUpTo };
        List<GroupRecord> all = [];
        foreach (var (position, batch) in batches.Where(each => each.Position > trimmedUpTo))
        {
            RegionSerializer.RequireFormat(batch.Format, "The journal");
            if (position != streams.LastPosition + 1)
            {
                throw new DataDamagedException($"Record {streams.LastPosition + 1} of the journal is missing.");
            }

            GroupRecord[] records = [.. batch.Records.Select(record => new GroupRecord(record))];
            streams.AddBatch(records);
            all.AddRange(records);
        }

        if (streams.LastPosition != highest)
        {
            throw new DataDamagedException(
                $"The journal is truncated: records up to {highest} were written, but the last readable one is {streams.LastPosition}.");
        }

        foreach (var stream in all.GroupBy(record => record.Content!.Stream).ToList())
        {
            streams.Restore(stream);
        }

        return streams;
    }

    /// <summary>The number of the last record that a stream has accepted, durable or not.</summary>
    public long HighestOf(string stream) => _streams.GetValueOrDefault(stream)?.Highest ?? 0;

    public IEnumerable<Proto.Record> RecordsOf(string stream) =>
        _streams.GetValueOrDefault(stream)?.Records.Select(record => record.Content!) ?? [];

    /// <summary>Accepts the next record of a stream. Pass the result to <see cref="NextBatch"/>.</summary>
    public GroupRecord Append(string stream, long number, string manifest, byte[] data)
    {
        var bytes = UnsafeByteOperations.UnsafeWrap(data);
        var record = new GroupRecord(new Proto.Record { Stream = stream, Number = number, Manifest = manifest, Data = bytes });
        Keep(record);
        return record;
    }

    /// <summary>Returns the batch for the position after <see cref="LastPosition"/>, and counts it as written.</summary>
    /// <param name="fresh">The new records.</param>
    /// <param name="trimBytes">How much of the journal's oldest part to give up, if it needs trimming.</param>
    public Proto.Batch NextBatch(IEnumerable<GroupRecord> fresh, long trimBytes)
    {
        var copies = NeedsTrimming ? TakeOldest(trimBytes) : [];
        GroupRecord[] records = [.. copies.Concat(fresh).Where(record => record.Content is not null)];
        AddBatch(records);
        return new Proto.Batch
        {
            Format = RegionSerializer.Format,
            TrimmedUpTo = TrimmedUpTo,
            Records = { records.Select(record => record.Content) },
        };
    }

    /// <summary>Forgets old records. Nothing is written, because the group has recorded the same limit in its own stream.</summary>
    public void DeleteUpTo(string stream, long number)
    {
        var records = _streams.GetValueOrDefault(stream)?.Records ?? [];
        while (records.TryPeek(out var oldest) && oldest.Content!.Number <= number)
        {
            LiveBytes -= oldest.SizeBytes;
            records.Dequeue().Content = null;
        }
    }

    /// <summary>Forgets a stream. Parts of it may be back after a restart, until the node removes it again.</summary>
    public void Remove(string stream)
    {
        DeleteUpTo(stream, long.MaxValue);
        _streams.Remove(stream);
    }

    private static long TrimPointOf(GroupRecord record) => record.Content is { Manifest: OwnerManifest } owner
        ? ((JournalOwner)RaftMessageSerializer.Read(owner.Data.ToByteArray(), OwnerManifest)).TrimmedUpTo
        : 0;

    /// <summary>Sorts a stream, because copies come after newer records. The group's replay checks it for gaps.</summary>
    private void Restore(IEnumerable<GroupRecord> stream)
    {
        var deletedUpTo = stream.Max(TrimPointOf);
        foreach (var record in stream.OrderBy(record => record.Content!.Number))
        {
            if (record.Content!.Number > deletedUpTo)
            {
                Keep(record);
            }
            else
            {
                record.Content = null;
            }
        }
    }

    private void Keep(GroupRecord record)
    {
        var content = record.Content!;
        if (!_streams.TryGetValue(content.Stream, out var stream))
        {
            stream = new RecordStream();
            _streams.Add(content.Stream, stream);
        }

        stream.Records.Enqueue(record);
        stream.Highest = content.Number;
        LiveBytes += record.SizeBytes;
    }

    private void AddBatch(GroupRecord[] records)
    {
        var batch = new StoredBatch(records, records.Sum(record => (long)record.SizeBytes));
        LastPosition++;
        StoredBytes += batch.SizeBytes;
        _batches.Enqueue(batch);
    }

    private List<GroupRecord> TakeOldest(long bytes)
    {
        List<GroupRecord> records = [];
        var rest = StoredBytes - bytes;
        while (StoredBytes > rest && _batches.TryDequeue(out var oldest))
        {
            records.AddRange(oldest.Records);
            StoredBytes -= oldest.SizeBytes;
            TrimmedUpTo++;
        }

        return records;
    }

    private readonly record struct StoredBatch(GroupRecord[] Records, long SizeBytes);

    private sealed class RecordStream
    {
        public Queue<GroupRecord> Records { get; } = new();

        public long Highest { get; set; }
    }
}
