using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaRaft.Core.Log;

/// <summary>The in-memory log (Raft paper, section 5.3). Terms never decrease along it.</summary>
internal sealed class RaftLog
{
    private const int MaxPackedBytes = 4096;

    /// <summary>The entries. Entry is null once it has moved to <c>_packed</c>. BytesUpTo is the running total of their sizes.</summary>
    private readonly List<(LogEntry? Entry, Term Term, long BytesUpTo)> _entries = [];
    private long _bytesDiscarded;
    private RecordQueue _packed = new(1);

    public RaftLog(IReadOnlyList<LogEntry> entries, LogIndex lastIncludedIndex = default, Term lastIncludedTerm = default)
    {
        Reset(lastIncludedIndex, lastIncludedTerm);
        foreach (var entry in entries)
        {
            Append(entry);
        }
    }

    /// <summary>Index of the last discarded entry, or 0 if none was discarded. A snapshot covers it (Raft paper, section 7).</summary>
    public LogIndex LastIncludedIndex { get; private set; }

    public Term LastIncludedTerm { get; private set; }

    public LogIndex LastIndex => LastIncludedIndex + _entries.Count;

    public Term LastTerm => TermAt(LastIndex);

    public LogEntry this[LogIndex index] => _entries[PositionOf(index)].Entry ?? Unpack(index);

    public bool HasEntry(LogIndex index) => index > LastIncludedIndex && index <= LastIndex;

    public Term TermAt(LogIndex index) => index == LastIncludedIndex ? LastIncludedTerm : _entries[PositionOf(index)].Term;

    public bool Holds(LogIndex index, Term term) => index >= LastIncludedIndex && index <= LastIndex && TermAt(index) == term;

    public void Append(LogEntry entry)
    {
        if (entry.Index != LastIndex.Next)
        {
            throw new InvariantViolationException($"Entry {entry.Index} cannot follow entry {LastIndex}.");
        }

        _entries.Add((entry, entry.Term, BytesUpTo(LastIndex) + entry.SizeBytes));
    }

    public void CutFrom(LogIndex index) => _entries.RemoveRange(PositionOf(index), _entries.Count - PositionOf(index));

    public void TrimTo(LogIndex index)
    {
        (LastIncludedTerm, _bytesDiscarded) = (TermAt(index), BytesUpTo(index));
        _entries.RemoveRange(0, (int)(index - LastIncludedIndex));
        _packed.RemoveBefore(index.Next.Value, reuseChunks: true);
        LastIncludedIndex = index;
    }

    public void Reset(LogIndex lastIncludedIndex, Term lastIncludedTerm)
    {
        _entries.Clear();
        (LastIncludedIndex, LastIncludedTerm, _packed) = (lastIncludedIndex, lastIncludedTerm, new(lastIncludedIndex.Next.Value));
    }

    /// <summary>Packs applied commands into byte arrays to reduce GC pressure. They are rarely read again.</summary>
    public void PackUpTo(LogIndex applied)
    {
        while (_packed.Next <= LogIndex.Min(applied, LastIndex).Value)
        {
            ref var entry = ref CollectionsMarshal.AsSpan(_entries)[PositionOf(new LogIndex(_packed.Next))].Entry;
            if (entry!.Payload is not SessionCommand(var session, var sequence, var acknowledged, { SizeBytes: < MaxPackedBytes } command))
            {
                _packed.Append(0);
                continue;
            }

            var manifest = MemoryMarshal.AsBytes(command.Manifest.AsSpan());
            var record = _packed.Append(PackedHead.Size + manifest.Length + command.Data.Length);
            MemoryMarshal.Write(record, new PackedHead(session, sequence, acknowledged, command.SerializerId, manifest.Length));
            manifest.CopyTo(record[PackedHead.Size..]);
            command.Data.Span.CopyTo(record[^command.Data.Length..]);
            entry = null;
        }
    }

    /// <summary>The total size of the entries after the first index, up to and including the second.</summary>
    public long BytesBetween(LogIndex after, LogIndex upTo) => upTo <= after ? 0 : BytesUpTo(upTo) - BytesUpTo(after);

    /// <summary>Returns consecutive entries within the limits. The first entry is included even if it exceeds the byte limit.</summary>
    public IReadOnlyList<LogEntry> Batch(LogIndex from, int maxEntries, long maxBytes)
    {
        var available = (int)Math.Min(LastIndex - from + 1, maxEntries);
        List<LogEntry> batch = new(available) { this[from] };
        while (batch.Count < available && BytesBetween(from.Previous, from + batch.Count) <= maxBytes)
        {
            batch.Add(this[from + batch.Count]);
        }

        return batch;
    }

    public LogIndex? LastIndexWithTermAtMost(Term term, LogIndex upTo)
    {
        var high = LogIndex.Min(upTo, LastIndex).Value;
        var low = LastIncludedIndex.Value;
        if (high < low || LastIncludedTerm > term)
        {
            return null;
        }

        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (TermAt(new LogIndex(middle)) <= term)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return new LogIndex(low);
    }

    private int PositionOf(LogIndex index) => (int)(index - LastIncludedIndex) - 1;

    private long BytesUpTo(LogIndex index) => index <= LastIncludedIndex ? _bytesDiscarded : _entries[PositionOf(index)].BytesUpTo;

    private LogEntry Unpack(LogIndex index)
    {
        var record = _packed[index.Value].Span;
        var (session, sequence, acknowledged, serializer, manifestBytes) = MemoryMarshal.Read<PackedHead>(record);
        var manifest = new string(MemoryMarshal.Cast<byte, char>(record.Slice(PackedHead.Size, manifestBytes)));
        var command = new Command(serializer, manifest, record[(PackedHead.Size + manifestBytes)..].ToArray());
        return new LogEntry(index, TermAt(index), new SessionCommand(session, sequence, acknowledged, command));
    }

    private readonly record struct PackedHead(SessionId Session, long Sequence, long Acknowledged, int SerializerId, int ManifestBytes)
    {
        public static int Size => Unsafe.SizeOf<PackedHead>();
    }
}

/// <summary>Tracks each <see cref="SkipEntry"/> in the log. While a SkipEntry is uncommitted, its target entry is not applied.</summary>
internal sealed class SkipDecisions
{
    private readonly List<(LogIndex At, LogIndex Skipped)> _decisions = [];
    private LogIndex _lastSkippedInSnapshot;

    public void Add(LogIndex at, LogIndex skipped)
    {
        // A client that retries can put the same decision into the log twice. Only the first one counts.
        if (skipped > _lastSkippedInSnapshot && !IsSkipped(skipped, at))
        {
            _decisions.Add((at, skipped));
        }
    }

    public void CutFrom(LogIndex index) => _decisions.RemoveAll(decision => decision.At >= index);

    public void TrimTo(LogIndex index)
    {
        while (_decisions is [var (at, skipped), ..] && at <= index)
        {
            _lastSkippedInSnapshot = LogIndex.Max(_lastSkippedInSnapshot, skipped);
            _decisions.RemoveAt(0);
        }
    }

    public LogIndex LastToApply(LogIndex commitIndex, LogIndex known)
    {
        foreach (var (at, skipped) in _decisions)
        {
            if (at > known && skipped <= commitIndex)
            {
                commitIndex = skipped.Previous;
            }
        }

        return commitIndex;
    }

    public bool IsSkipped(LogIndex index, LogIndex commitIndex)
    {
        foreach (var (at, skipped) in _decisions)
        {
            if (skipped == index)
            {
                return at <= commitIndex;
            }
        }

        return false;
    }

    public LogIndex? FirstSkipped(LogIndex formerCommitIndex, LogIndex commitIndex, LogIndex after, LogIndex upTo)
    {
        LogIndex? first = null;
        foreach (var (at, skipped) in _decisions)
        {
            if (at > formerCommitIndex && at <= commitIndex && skipped > after && skipped <= upTo && !(skipped >= first))
            {
                first = skipped;
            }
        }

        return first;
    }
}

/// <summary>
/// A queue of numbered byte records in reused chunks. It avoids allocating objects that live for a few seconds: the garbage collector would
/// copy each one twice, and then need a full collection to free it.
/// </summary>
internal sealed class RecordQueue(long first)
{
    private const int ChunkBytes = 32 * 1024;
    private const int MaxSpareChunks = 2048;

    private readonly Stack<byte[]> _spare = [];

    /// <summary>The chunks, oldest first. Each starts with a table of offsets, and its records fill it backward from the end.</summary>
    private List<(long First, byte[] Bytes)> _chunks = [];
    private int _lastOffset;

    public long First { get; private set; } = first;

    public long Next { get; private set; } = first;

    /// <summary>The bytes of a record, valid until the record is removed.</summary>
    public ReadOnlyMemory<byte> this[long number]
    {
        get
        {
            var (low, high) = (0, number == First ? 0 : _chunks.Count - 1);
            while (low < high)
            {
                var middle = (low + high + 1) / 2;
                (low, high) = _chunks[middle].First <= number ? (middle, high) : (low, middle - 1);
            }

            var (bytes, position) = (_chunks[low].Bytes, (int)(number - _chunks[low].First));
            var offsets = MemoryMarshal.Cast<byte, int>(bytes);
            return bytes.AsMemory(offsets[position]..(position == 0 ? bytes.Length : offsets[position - 1]));
        }
    }

    /// <summary>Adds a record and returns a buffer for the caller to fill.</summary>
    public Span<byte> Append(int length)
    {
        if (_chunks.Count == 0 || _lastOffset - length < (Next - _chunks[^1].First + 1) * sizeof(int))
        {
            _lastOffset = Math.Max(ChunkBytes, length + sizeof(int));
            _chunks.Add((Next, _lastOffset == ChunkBytes && _spare.TryPop(out var spare) ? spare : new byte[_lastOffset]));
        }

        var (chunkFirst, bytes) = _chunks[^1];
        MemoryMarshal.Cast<byte, int>(bytes.AsSpan())[(int)(Next++ - chunkFirst)] = _lastOffset -= length;
        return bytes.AsSpan(_lastOffset, length);
    }

    /// <summary>Removes the records before a number. Do not reuse chunks while a <see cref="Capture"/> is being read.</summary>
    public void RemoveBefore(long number, bool reuseChunks)
    {
        (First, Next) = (number, Math.Max(Next, number));
        var count = 0;
        for (; count < _chunks.Count && (count + 1 < _chunks.Count ? _chunks[count + 1].First : Next) <= number; count++)
        {
            if (reuseChunks && _spare.Count < MaxSpareChunks && _chunks[count].Bytes.Length == ChunkBytes)
            {
                _spare.Push(_chunks[count].Bytes);
            }
        }

        _chunks.RemoveRange(0, count);
    }

    /// <summary>A copy that another thread may read while records are appended to this queue.</summary>
    public RecordQueue Capture() => new(First) { _chunks = [.. _chunks], Next = Next };
}
