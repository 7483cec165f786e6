using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Identity;

/// <summary>What a server says about its history, for <see cref="HistoryChoice"/>.</summary>
/// <param name="Server">The server.</param>
/// <param name="History">Its history, or 0 if it has none.</param>
/// <param name="Voters">The voters according to its log.</param>
/// <param name="CommitIndex">Its commit index, which shows how recent that list is.</param>
internal sealed record HistoryReport(ServerId Server, long History, IReadOnlyList<ServerId> Voters, LogIndex CommitIndex)
{
    /// <summary>Whether the server has a leader.</summary>
    public bool HasLeader { get; init; }

    /// <summary>Whether an operator began the history with restored or recovered data.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Whether the history has stopped because it met an older one (<see cref="UnhealthyReasons.SecondCluster"/>).</summary>
    public bool IsSecondCluster { get; init; }
}

/// <summary>
/// Decides which history a client uses when servers report different ones. The newest is not always the right one: a server that has lost
/// its disk may have formed an empty cluster by mistake. So a client keeps its history until that is gone. Not thread-safe.
/// </summary>
/// <param name="timeout">How long the client looks for a leader of its history before it leaves; at least an election timeout.</param>
/// <param name="home">The server in the client's own process, if there is one. The client always uses that server's history.</param>
internal sealed class HistoryChoice(TimeSpan timeout, ServerId? home = null)
{
    /// <summary>The voters of the current history that now report another.</summary>
    private readonly HashSet<ServerId> _departed = [];
    private HistoryReport? _latest;
    private TimeSpan? _doubtedSince;
    private TimeSpan _doubtedAt;
    private bool _isPinned;
    private bool _hasStopped;

    /// <summary>The chosen history, or 0 until a server has reported one.</summary>
    public long Current { get; private set; }

    /// <summary>Whether a server has reported another history since the last report of a leader. If so, keep asking the servers.</summary>
    public bool IsInDoubt => _doubtedSince is not null;

    /// <summary>Whether the voters that remain in the current history are too few to elect a leader.</summary>
    private bool HasLostItsMajority => _latest is null || _latest.Voters.Count - _departed.Count < Quorum.Majority(_latest.Voters.Count);

    /// <summary>Whether a server with this history may be used. The first history that the client sees becomes its own.</summary>
    public bool Accepts(long history)
    {
        if (Current == 0)
        {
            Current = history;
        }

        // A server that has just started may not have a history yet.
        return history == Current || history == 0;
    }

    /// <summary>Records a server's report, which may change <see cref="Current"/>.</summary>
    /// <param name="report">The report.</param>
    /// <param name="now">The time on a monotonic clock.</param>
    public void Observe(HistoryReport report, TimeSpan now)
    {
        if (report.History == 0)
        {
            // The server at home has lost its data, and will join whichever history admits it.
            _isPinned &= report.Server != home;
            return;
        }

        if (!Accepts(report.History) && ShouldMoveTo(report, now))
        {
            MoveTo(report.History);
        }

        if (report.History == Current)
        {
            NoteOwn(report);
        }
    }

    private void NoteOwn(HistoryReport report)
    {
        _isPinned |= report.Server == home;
        _hasStopped |= report.IsSecondCluster;
        _departed.Remove(report.Server);
        if (report.HasLeader)
        {
            _doubtedSince = null;
        }

        if (report.Voters.Count > 0 && (_latest is null || report.CommitIndex >= _latest.CommitIndex))
        {
            _latest = report;
            _departed.IntersectWith(report.Voters);
        }
    }

    private bool ShouldMoveTo(HistoryReport other, TimeSpan now)
    {
        if (other.Server == home)
        {
            return true;
        }

        if (_latest is not null && _latest.Voters.Contains(other.Server))
        {
            _departed.Add(other.Server);
        }

        if (_isPinned || other.IsSecondCluster)
        {
            return false;
        }

        // Silence alone is not enough, because the client may only be cut off from its history.
        var isReplaced = _hasStopped || HasLostItsMajority || (other.IsRestored && other.History > Current);
        return HasDoubtedLongEnough(now) && isReplaced;
    }

    /// <summary>Whether the client has kept asking for a while, and no server of its history has reported a leader.</summary>
    private bool HasDoubtedLongEnough(TimeSpan now)
    {
        // A client that was idle has not been asking, so it starts over.
        if (_doubtedSince is null || now - _doubtedAt > timeout)
        {
            _doubtedSince = now;
        }

        _doubtedAt = now;
        return now - _doubtedSince >= timeout;
    }

    private void MoveTo(long history)
    {
        Current = history;
        _departed.Clear();
        _latest = null;
        _doubtedSince = null;
        _hasStopped = false;
    }
}
