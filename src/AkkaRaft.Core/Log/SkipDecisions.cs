namespace AkkaRaft.Core.Log;

/// <summary>Tracks each <see cref="SkipEntry"/> in the log. While a SkipEntry is uncommitted, its target entry is not applied.</summary>
internal sealed class SkipDecisions
{
    private readonly List<Decision> _decisions = [];
    private LogIndex _lastSkippedInSnapshot;

    public void Add(LogIndex at, LogIndex skipped)
    {
        // A client that retries can put the same decision into the log twice. Only the first one counts.
        if (skipped > _lastSkippedInSnapshot && !IsSkipped(skipped, at))
        {
            _decisions.Add(new Decision(at, skipped));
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

    /// <summary>The last entry that may be applied by a server that has the decisions up to <paramref name="known"/>.</summary>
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

    /// <summary>The first entry in a range that a newly committed decision skips, or null.</summary>
    public LogIndex? FirstSkipped(LogIndex formerCommitIndex, LogIndex commitIndex, LogIndex after, LogIndex upTo)
    {
        LogIndex? first = null;
        foreach (var (at, skipped) in _decisions)
        {
            var isNewlyCommitted = at > formerCommitIndex && at <= commitIndex;
            if (isNewlyCommitted && skipped > after && skipped <= upTo && (first is null || skipped < first))
            {
                first = skipped;
            }
        }

        return first;
    }

    /// <summary>The SkipEntry at <c>At</c> skips the entry at <c>Skipped</c>.</summary>
    private readonly record struct Decision(LogIndex At, LogIndex Skipped);
}
