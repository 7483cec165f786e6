namespace AkkaRaft.Core.Log;

/// <summary>The in-memory log (Raft paper, section 5.3). Terms never decrease along it.</summary>
internal sealed class RaftLog
{
    private readonly List<LogEntry> _entries = [];

    /// <summary>Prefix sums of entry sizes, so that the size of a range is one subtraction.</summary>
    private readonly List<long> _bytesBefore = [];

    public RaftLog(IReadOnlyList<LogEntry> entries, LogIndex lastIncludedIndex = default, Term lastIncludedTerm = default)
    {
        LastIncludedIndex = lastIncludedIndex;
        LastIncludedTerm = lastIncludedTerm;
        foreach (var entry in entries)
        {
            Append(entry);
        }
    }

    /// <summary>Index of the last discarded entry, or 0 if none was discarded. A snapshot covers it (section 7).</summary>
    public LogIndex LastIncludedIndex { get; private set; }

    public Term LastIncludedTerm { get; private set; }

    public LogIndex LastIndex => LastIncludedIndex + _entries.Count;

    public Term LastTerm => TermAt(LastIndex);

    public LogEntry this[LogIndex index] => _entries[PositionOf(index)];

    public bool HasEntry(LogIndex index) => index > LastIncludedIndex && index <= LastIndex;

    public Term TermAt(LogIndex index) => index == LastIncludedIndex ? LastIncludedTerm : this[index].Term;

    public bool Holds(LogIndex index, Term term) => index >= LastIncludedIndex && index <= LastIndex && TermAt(index) == term;

    public void Append(LogEntry entry)
    {
        if (entry.Index != LastIndex.Next)
        {
            throw new InvariantViolationException($"Entry {entry.Index} cannot follow entry {LastIndex}.");
        }

        _bytesBefore.Add(_entries.Count == 0 ? 0 : _bytesBefore[^1] + _entries[^1].SizeBytes);
        _entries.Add(entry);
    }

    public void CutFrom(LogIndex index)
    {
        var position = PositionOf(index);
        _entries.RemoveRange(position, _entries.Count - position);
        _bytesBefore.RemoveRange(position, _bytesBefore.Count - position);
    }

    public void TrimTo(LogIndex index)
    {
        var term = TermAt(index);
        var count = (int)(index - LastIncludedIndex);
        _entries.RemoveRange(0, count);
        _bytesBefore.RemoveRange(0, count);
        LastIncludedIndex = index;
        LastIncludedTerm = term;
    }

    public void Reset(LogIndex lastIncludedIndex, Term lastIncludedTerm)
    {
        _entries.Clear();
        _bytesBefore.Clear();
        LastIncludedIndex = lastIncludedIndex;
        LastIncludedTerm = lastIncludedTerm;
    }

    /// <summary>Excludes the first index and includes the second.</summary>
    public long BytesBetween(LogIndex after, LogIndex upTo)
    {
        after = LogIndex.Max(after, LastIncludedIndex);
        if (upTo <= after)
        {
            return 0;
        }

        var last = PositionOf(upTo);
        return _bytesBefore[last] + _entries[last].SizeBytes - _bytesBefore[PositionOf(after.Next)];
    }

    /// <summary>Returns at least one entry, even if it exceeds the byte limit.</summary>
    public IReadOnlyList<LogEntry> Batch(LogIndex from, int maxEntries, long maxBytes)
    {
        var available = (int)Math.Min(LastIndex - from + 1, maxEntries);
        long bytes = this[from].SizeBytes;
        var count = 1;
        while (count < available && (bytes += this[from + count].SizeBytes) <= maxBytes)
        {
            count++;
        }

        return _entries.GetRange(PositionOf(from), count);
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
}

/// <summary>The <see cref="SkipEntry"/> entries in the log. Their targets wait until the decision is committed or truncated.</summary>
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
