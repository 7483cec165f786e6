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
    /// <summary>How many dead bytes the journal may hold, in addition to as many as are live.</summary>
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
        List<LoadedRecord> all = [];
        foreach (var (position, batch) in batches.Where(each => each.Position > trimmedUpTo))
        {
            RegionSerializer.RequireFormat(batch.Format, "The journal");
            if (position != streams.LastPosition + 1)
            {
                throw new DataDamagedException($"Record {streams.LastPosition + 1} of the journal is missing.");
            }

            var stored = new StoredBatch(new(batch.Records.Count), batch.Records.Sum(record => (long)record.CalculateSize()));
            streams.AddBatch(stored);
            all.AddRange(batch.Records.Select(record => new LoadedRecord(record, stored)));
        }

        if (streams.LastPosition != highest)
        {
            throw new DataDamagedException(
                $"The journal is truncated: records up to {highest} were written, but the last readable one is {streams.LastPosition}.");
        }

        foreach (var stream in all.GroupBy(record => record.Content.Stream))
        {
            streams.Restore(stream);
        }

        return streams;
    }

    /// <summary>The number of the last record that a stream has accepted, durable or not.</summary>
    public long HighestOf(string stream) => _streams.GetValueOrDefault(stream)?.Highest ?? 0;

    public IEnumerable<Proto.Record> RecordsOf(string stream) =>
        _streams.GetValueOrDefault(stream)?.Records.Select(record => record.Read()) ?? [];

    /// <summary>Accepts the next record of a stream. Pass the result to <see cref="NextBatch"/>.</summary>
    public GroupRecord Append(string stream, long number, string manifest, byte[] data)
    {
        var bytes = UnsafeByteOperations.UnsafeWrap(data);
        return Keep(new Proto.Record { Stream = stream, Number = number, Manifest = manifest, Data = bytes });
    }

    /// <summary>Returns the batch for the position after <see cref="LastPosition"/>, and counts it as written.</summary>
    /// <param name="fresh">The new records.</param>
    /// <param name="trimBytes">How much of the journal's oldest part to give up, if it needs trimming.</param>
    public Proto.Batch NextBatch(IEnumerable<GroupRecord> fresh, long trimBytes)
    {
        var copies = NeedsTrimming ? TakeOldest(trimBytes) : [];
        var records = copies.Concat(fresh).Where(record => record.IsLive).ToList();
        AddBatch(new StoredBatch(records, records.Sum(record => (long)record.SizeBytes)));
        return new Proto.Batch
        {
            Format = RegionSerializer.Format,
            TrimmedUpTo = TrimmedUpTo,
            Records = { records.Select(record => record.Read()) },
        };
    }

    /// <summary>Forgets old records. Nothing is written, because the group has recorded the same limit in its own stream.</summary>
    public void DeleteUpTo(string stream, long number) => LiveBytes -= _streams.GetValueOrDefault(stream)?.DeleteUpTo(number) ?? 0;

    /// <summary>Forgets a stream. Parts of it may be back after a restart, until the node removes it again.</summary>
    public void Remove(string stream)
    {
        DeleteUpTo(stream, long.MaxValue);
        _streams.Remove(stream);
    }

    private static long TrimPointOf(LoadedRecord record) =>
        record.Content is { Manifest: OwnerManifest } owner ? JournalRecord.TrimPointOf(owner.Data.Span) : 0;

    /// <summary>Sorts a stream, because copies come after newer records. The group's replay checks it for gaps.</summary>
    private void Restore(IEnumerable<LoadedRecord> stream)
    {
        var deletedUpTo = stream.Max(TrimPointOf);
        var live = stream.Where(record => record.Content.Number > deletedUpTo);
        foreach (var (content, batch) in live.OrderBy(record => record.Content.Number))
        {
            batch.Records.Add(Keep(content));
        }
    }

    private GroupRecord Keep(Proto.Record content)
    {
        if (!_streams.TryGetValue(content.Stream, out var stream))
        {
            stream = new RecordStream();
            _streams.Add(content.Stream, stream);
        }

        var record = stream.Append(content);
        LiveBytes += record.SizeBytes;
        return record;
    }

    private void AddBatch(StoredBatch batch)
    {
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

    /// <summary>A batch in the journal. Its size includes the records that have been deleted since.</summary>
    private readonly record struct StoredBatch(List<GroupRecord> Records, long SizeBytes);

    private readonly record struct LoadedRecord(Proto.Record Content, StoredBatch Batch);
}
