using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaRaft.Core.Log;

/// <summary>The in-memory log (Raft paper, section 5.3). Terms never decrease along it.</summary>
internal sealed class RaftLog
{
    // A larger command stays in its own array. Copying it would cost more than the garbage collector saves.
    private const int MaxPackedBytes = 4096;

    // Each heartbeat to an absent follower hashes an entry, which may have many megabytes. The hash of formats 3 and 4 is far slower.
    private const int MaxHashedBytes = 2 << 20;
    private const int MaxUnorderedBytes = 1024;

    private readonly List<Slot> _entries = [];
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

    /// <summary>Whether this log agrees with a leader's entry. Discarded entries are committed, so they match every leader's.</summary>
    public bool Matches(LogIndex index, Term term) => index < LastIncludedIndex || Holds(index, term);

    /// <summary>A hash of an entry that is the same on every server, or 0 if the log lacks the entry. It is part of the protocol.</summary>
    /// <param name="index">The entry.</param>
    /// <param name="isOrdered">See <see cref="Messages.AppendEntries.IsHashOrdered"/>.</param>
    public ulong HashAt(LogIndex index, bool isOrdered) => HasEntry(index) ? HashOf(this[index].Payload, isOrdered).Value : 0;

    public void Append(LogEntry entry)
    {
        if (entry.Index != LastIndex.Next)
        {
            throw new InvariantViolationException($"Entry {entry.Index} cannot follow entry {LastIndex}.");
        }

        _entries.Add(new Slot(entry, entry.Term, BytesUpTo(LastIndex) + entry.SizeBytes));
    }

    public void CutFrom(LogIndex index) => _entries.RemoveRange(PositionOf(index), _entries.Count - PositionOf(index));

    public void TrimTo(LogIndex index)
    {
        LastIncludedTerm = TermAt(index);
        _bytesDiscarded = BytesUpTo(index);
        _entries.RemoveRange(0, (int)(index - LastIncludedIndex));
        _packed.RemoveBefore(index.Next.Value);
        LastIncludedIndex = index;
    }

    public void Reset(LogIndex lastIncludedIndex, Term lastIncludedTerm)
    {
        _entries.Clear();
        LastIncludedIndex = lastIncludedIndex;
        LastIncludedTerm = lastIncludedTerm;
        _packed = new RecordQueue(lastIncludedIndex.Next.Value);
    }

    /// <summary>Packs applied commands into byte arrays to reduce GC pressure. They are rarely read again.</summary>
    public void PackUpTo(LogIndex applied)
    {
        while (_packed.Next <= LogIndex.Min(applied, LastIndex).Value)
        {
            var position = PositionOf(new LogIndex(_packed.Next));
            var slot = _entries[position];
            if (slot.Entry!.Payload is not SessionCommand(var session, var sequence, var acknowledged, var command)
                || command.SizeBytes >= MaxPackedBytes)
            {
                // An empty record keeps the numbers of the records equal to the indexes.
                _packed.Append(0);
                continue;
            }

            var manifest = MemoryMarshal.AsBytes(command.Manifest.AsSpan());
            var record = _packed.Append(PackedHead.Size + manifest.Length + command.Data.Length);
            var head = new PackedHead(
                session, sequence, acknowledged, slot.Entry.Time, slot.Entry.LeaderApplied, command.SerializerId, manifest.Length);
            MemoryMarshal.Write(record, head);
            manifest.CopyTo(record[PackedHead.Size..]);
            command.Data.Span.CopyTo(record[^command.Data.Length..]);
            _entries[position] = slot with { Entry = null };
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

    private static StableHash HashOf(EntryPayload payload, bool isOrdered) => payload switch
    {
        Command { Manifest: var manifest, Data: var data } when isOrdered =>
            StableHash.Empty.Add(manifest).Add(data.Length).Add(data.Span[..Math.Min(data.Length, MaxHashedBytes)]),
        Command command => StableHash.Empty.Add(command with { Data = command.Data[..Math.Min(command.Data.Length, MaxUnorderedBytes)] }),
        SessionCommand session => HashOf(session.Command, isOrdered).Add(session.SessionId.Value).Add(session.Sequence),
        OpenSession open => StableHash.Empty.Add(open.Id.Value),
        TimeEntry time => StableHash.Empty.Add(time.Elapsed.Ticks),
        _ => StableHash.Empty,
    };

    private int PositionOf(LogIndex index) => (int)(index - LastIncludedIndex) - 1;

    private long BytesUpTo(LogIndex index) => index <= LastIncludedIndex ? _bytesDiscarded : _entries[PositionOf(index)].BytesUpTo;

    private LogEntry Unpack(LogIndex index)
    {
        var record = _packed[index.Value].Span;
        var (session, sequence, acknowledged, time, applied, serializer, manifestBytes) = MemoryMarshal.Read<PackedHead>(record);
        var manifest = new string(MemoryMarshal.Cast<byte, char>(record.Slice(PackedHead.Size, manifestBytes)));
        var command = new Command(serializer, manifest, record[(PackedHead.Size + manifestBytes)..].ToArray());
        return new LogEntry(index, TermAt(index), new SessionCommand(session, sequence, acknowledged, command))
        {
            Time = time,
            LeaderApplied = applied,
        };
    }

    /// <summary><c>Entry</c> is null once it has been packed. <c>BytesUpTo</c> is the running total of the entries' sizes.</summary>
    private readonly record struct Slot(LogEntry? Entry, Term Term, long BytesUpTo);

    private readonly record struct PackedHead(
        SessionId Session, long Sequence, long Acknowledged, DateTime Time, LogIndex LeaderApplied, int SerializerId, int ManifestBytes)
    {
        public static int Size => Unsafe.SizeOf<PackedHead>();
    }
}
