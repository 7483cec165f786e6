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

    /// <summary>The history in which its cluster was formed, or 0 if the server does not say.</summary>
    public long FirstHistory { get; init; }
}

/// <summary>
/// Decides which history a client uses when servers report different ones. A client keeps its history until that is gone. Then it follows
/// only a restore or a recovery of the same cluster: any other history would answer as if the client had never written. Not thread-safe.
/// </summary>
/// <param name="timeout">How long the client looks for a leader of its history before it gives up; at least an election timeout.</param>
/// <param name="home">The server in the client's own process, if there is one. The client prefers that server's history.</param>
internal sealed class HistoryChoice(TimeSpan timeout, ServerId? home = null)
{
    /// <summary>The voters of the current history that now report another.</summary>
    private readonly HashSet<ServerId> _departed = [];
    private HistoryReport? _latest;
    private TimeSpan? _doubtedSince;
    private TimeSpan _doubtedAt;
    private bool _isPinned;
    private long _firstHistory;

    /// <summary>The chosen history, or 0 until a server has reported one.</summary>
    public long Current { get; private set; }

    /// <summary>Whether the client has had results. Until then it has nothing to lose, and takes any history of its home.</summary>
    public bool HasResults { get; set; }

    /// <summary>Whether a server has reported another history since the last report of a leader. If so, keep asking the servers.</summary>
    public bool IsInDoubt => _doubtedSince is not null;

    /// <summary>Whether a server of the current history has reported its voters. An answer to a request names only the history.</summary>
    public bool HasReport => _latest is not null;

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
    /// <returns>False if the report shows that a history that the client must not follow has replaced its own.</returns>
    public bool Observe(HistoryReport report, TimeSpan now)
    {
        // The server at home may have lost its data.
        _isPinned &= report.Server != home;
        if (report.History == 0)
        {
            return true;
        }

        if (!Accepts(report.History))
        {
            if (!ShouldLeaveFor(report, now))
            {
                return true;
            }

            if (!MayFollow(report))
            {
                // A server without voters has no data yet, so it cannot say where its history comes from.
                return report.Voters.Count == 0;
            }

            MoveTo(report.History);
        }

        NoteOwn(report);
        return true;
    }

    private void NoteOwn(HistoryReport report)
    {
        _isPinned |= report.Server == home;
        _firstHistory = _firstHistory == 0 ? report.FirstHistory : _firstHistory;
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

    private bool ShouldLeaveFor(HistoryReport other, TimeSpan now)
    {
        if (other.Server == home && MayFollow(other))
        {
            return true;
        }

        if (_latest is not null && _latest.Voters.Contains(other.Server))
        {
            _departed.Add(other.Server);
        }

        // Silence alone is not enough, because the client may only be cut off from its history.
        var isReplaced = HasLostItsMajority || (IsRestoredFromOwn(other) && other.History > Current);
        return !_isPinned && HasDoubtedLongEnough(now) && isReplaced;
    }

    private bool MayFollow(HistoryReport other) => IsRestoredFromOwn(other) || (other.Server == home && !HasResults);

    /// <summary>Whether a history has restored or recovered data of the client's cluster.</summary>
    /// <remarks>
    /// It need not descend from the current history: an operator may restore the same backup twice, or an older one. A server of an earlier
    /// build does not say where its data comes from, and such a build may have dropped that from the current history too.
    /// </remarks>
    private bool IsRestoredFromOwn(HistoryReport other) =>
        other.IsRestored && (other.FirstHistory == 0 || other.FirstHistory == _firstHistory || other.FirstHistory == Current);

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
        _firstHistory = 0;
    }
}
