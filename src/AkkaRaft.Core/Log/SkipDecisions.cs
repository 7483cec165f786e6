namespace AkkaRaft.Core.Log;

/// <summary>
/// The <see cref="SkipEntry"/> entries in the log. The target of one waits until that decision is committed or truncated.
/// </summary>
internal sealed class SkipDecisions
{
    private readonly List<(LogIndex At, LogIndex Skipped)> _decisions = [];
    private LogIndex _lastSkippedInSnapshot;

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
