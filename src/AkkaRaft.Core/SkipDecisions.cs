namespace AkkaRaft.Core;

/// <summary>
/// The <see cref="SkipEntry"/> entries in the log. A server may apply an entry only if it knows whether the cluster leaves it out: a decision later in
/// the log must be committed first, or be gone.
/// </summary>
internal sealed class SkipDecisions
{
    private readonly List<(LogIndex At, LogIndex Skipped)> _decisions = [];
    private LogIndex _lastSkippedInSnapshot;

    /// <param name="entries">The log as it was replayed.</param>
    public SkipDecisions(IReadOnlyList<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            Append(entry);
        }
    }

    public void Append(LogEntry entry)
    {
        // A client that retries can put the same decision into the log twice. Only the first one counts.
        if (entry.Payload is SkipEntry skip && skip.Skipped > _lastSkippedInSnapshot && !IsSkipped(skip.Skipped, entry.Index))
        {
            _decisions.Add((entry.Index, skip.Skipped));
        }
    }

    /// <summary>The entry at an index and all after it were removed.</summary>
    public void CutFrom(LogIndex index) => _decisions.RemoveAll(decision => decision.At >= index);

    /// <summary>A snapshot has replaced the log up to an index.</summary>
    public void TrimTo(LogIndex index)
    {
        while (_decisions is [var (at, skipped), ..] && at <= index)
        {
            _lastSkippedInSnapshot = LogIndex.Max(_lastSkippedInSnapshot, skipped);
            _decisions.RemoveAt(0);
        }
    }

    /// <summary>
    /// The last entry, not after <paramref name="commitIndex"/>, that may be applied by a server that knows the decisions up to an index.
    /// </summary>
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

    /// <summary>Whether an entry is left out, by a decision that is committed.</summary>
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

    /// <summary>The first entry between two indexes that a newly committed decision leaves out; null if there is none.</summary>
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
