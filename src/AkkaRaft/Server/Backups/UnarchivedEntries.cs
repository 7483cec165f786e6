using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.Server;

/// <summary>Consecutive committed entries that wait for the archive. As bytes, they cost the garbage collector little.</summary>
internal sealed class UnarchivedEntries
{
    /// <summary>Enough for the few files that a working archive is behind.</summary>
    private const int MaxSpareChunks = 512;

    private readonly Queue<SkipDecision> _decisions;

    public UnarchivedEntries(LogIndex first)
        : this(new RecordQueue(first.Value, MaxSpareChunks), [])
    {
    }

    private UnarchivedEntries(RecordQueue records, IEnumerable<SkipDecision> decisions)
    {
        Records = records;
        _decisions = new Queue<SkipDecision>(decisions);
    }

    /// <summary>The serialized entries, by index.</summary>
    public RecordQueue Records { get; }

    public LogIndex First => new(Records.First);

    public LogIndex Last => new(Records.Next - 1);

    public long SizeBytes { get; private set; }

    public void Add(LogEntry entry)
    {
        var message = ProtoWriter.Write(entry);
        var sizeBytes = message.CalculateSize();
        message.WriteTo(Records.Append(sizeBytes));
        SizeBytes += sizeBytes;
        if (entry.Payload is SkipEntry skip)
        {
            _decisions.Enqueue(new SkipDecision(entry.Index, skip));
        }
    }

    /// <summary>Removes the entries up to an index. Nothing may still read a capture.</summary>
    public void RemoveUpTo(LogIndex index)
    {
        var last = LogIndex.Min(index, Last);
        for (var number = Records.First; number <= last.Value; number++)
        {
            SizeBytes -= Records[number].Length;
        }

        Records.RemoveBefore(Math.Max(Records.First, last.Next.Value));
        while (_decisions.TryPeek(out var decision) && decision.At <= last)
        {
            _decisions.Dequeue();
        }
    }

    /// <summary>Returns the lowest entry that a decision in a range skips, or 0.</summary>
    public LogIndex FirstSkippedIn(LogIndex first, LogIndex last) =>
        _decisions.Where(decision => decision.At >= first && decision.At <= last).Select(each => each.Skipped).DefaultIfEmpty().Min();

    /// <summary>Returns a copy that another thread may read while entries are added here.</summary>
    public UnarchivedEntries Capture() => new(Records.Capture(), _decisions);
}
