namespace AkkaRaft.Core.Log;

/// <summary>
/// Tracks each <see cref="SkipEntry"/> in the log. While a SkipEntry is uncommitted, its target entry is not applied. Failing commands can
/// leave thousands of decisions in the log, so no method visits more than the latest ones.
/// </summary>
internal sealed class SkipDecisions
{
    /// <summary>The decisions, in the order of the log.</summary>
    private readonly List<SkipDecision> _decisions = [];
    private readonly Dictionary<LogIndex, SkipDecision> _bySkipped = [];
    private LogIndex _lastSkippedInSnapshot;

    /// <summary>The entry that the last decision is about, or 0.</summary>
    public LogIndex LastSkipped => _decisions.Count == 0 ? LogIndex.Zero : _decisions[^1].Skipped;

    /// <summary>Why a server must stop if it has applied an entry that the others have skipped, and cannot undo that.</summary>
    public static string IncludedInSnapshot(LogIndex skipped) =>
        $"The cluster has skipped entry {skipped}, but the snapshot of this server includes its effect. If a majority of the members is"
        + " healthy, run their code on this server, and move its data directory aside. If not, keep all data directories";

    public void Add(LogIndex at, SkipEntry skip)
    {
        // A client that retries can put the same decision into the log twice. Only the first one counts.
        var decision = new SkipDecision(at, skip);
        if (skip.Skipped > _lastSkippedInSnapshot && _bySkipped.TryAdd(skip.Skipped, decision))
        {
            _decisions.Add(decision);
        }
    }

    public void CutFrom(LogIndex index)
    {
        var kept = CountUpTo(index > LogIndex.Zero ? index.Previous : LogIndex.Zero);
        Remove(kept, _decisions.Count - kept);
    }

    public void TrimTo(LogIndex index)
    {
        var trimmed = CountUpTo(index);
        foreach (var decision in _decisions.Take(trimmed))
        {
            _lastSkippedInSnapshot = LogIndex.Max(_lastSkippedInSnapshot, decision.Skipped);
        }

        Remove(0, trimmed);
    }

    /// <summary>The last entry that may be applied by a server that has the decisions up to <paramref name="known"/>.</summary>
    public LogIndex LastToApply(LogIndex commitIndex, LogIndex known)
    {
        for (var i = CountUpTo(known); i < _decisions.Count; i++)
        {
            commitIndex = LogIndex.Min(commitIndex, _decisions[i].Skipped.Previous);
        }

        return commitIndex;
    }

    /// <summary>The decision about an entry, committed or not.</summary>
    public SkipDecision? About(LogIndex index) => _decisions.Count > 0 ? _bySkipped.GetValueOrDefault(index) : null;

    /// <summary>Whether an operator has skipped an earlier entry together with all that were waiting and fail in this way.</summary>
    /// <remarks>Once a leader has applied that skip, the other entries before it have succeeded. A new failure is not covered.</remarks>
    public bool Cover(LogIndex index, string kind, LogIndex leaderApplied) => _decisions.Skip(CountUpTo(LogIndex.Max(index, leaderApplied)))
        .Any(decision => decision.Skipped < index && decision.Entry.Covers == kind);

    /// <summary>The decisions that are in the log after the first index, up to and including the second.</summary>
    public IReadOnlyList<SkipDecision> Between(LogIndex after, LogIndex upTo)
    {
        var first = CountUpTo(after);
        var end = CountUpTo(upTo);
        return first == end ? Array.Empty<SkipDecision>() : _decisions[first..end];
    }

    private int CountUpTo(LogIndex index)
    {
        var count = _decisions.Count;
        while (count > 0 && _decisions[count - 1].At > index)
        {
            count--;
        }

        return count;
    }

    private void Remove(int first, int count)
    {
        foreach (var decision in _decisions.GetRange(first, count))
        {
            _bySkipped.Remove(decision.Skipped);
        }

        _decisions.RemoveRange(first, count);
    }
}

/// <summary>A SkipEntry, and its own index.</summary>
internal sealed record SkipDecision(LogIndex At, SkipEntry Entry)
{
    public LogIndex Skipped => Entry.Skipped;
}
