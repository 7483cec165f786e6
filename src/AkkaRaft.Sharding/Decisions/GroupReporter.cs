using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Sharding.Decisions;

/// <summary>Decides when a replica's node gets a new <see cref="GroupReport"/>. It is pure, so the simulator runs it too.</summary>
internal sealed class GroupReporter
{
    private GroupReport? _reported;
    private TimeSpan _reportedAt;
    private Round? _round;
    private bool _isCaughtUp;

    /// <summary>The commit index when the server first caught up.</summary>
    private LogIndex? _mustApply;

    /// <summary>The value for <see cref="GroupReport.Handlers"/>. Setting another instance causes a report.</summary>
    public IReadOnlyList<HandlerProgress> Handlers { get; set; } = [];

    /// <summary>Whether an election timeout would start a campaign now, so that the node must hear of it first.</summary>
    public static bool WouldCampaign(ProtocolView server, TimeSpan now) =>
        !HasLeader(server) && now >= server.ElectionDeadline && server.Configuration.IsVoter(server.Id) && server.GuardAllowsCampaign;

    /// <summary>Returns a new report, or null if nothing has changed. Call this after each step.</summary>
    /// <param name="server">The server.</param>
    /// <param name="problems">Its problems: the same instance for as long as they stay the same.</param>
    /// <param name="now">The time on a monotonic clock.</param>
    public GroupReport? Next(ProtocolView server, IReadOnlyList<ServerProblem> problems, TimeSpan now)
    {
        var leader = HasLeader(server) ? server.Leader : null;
        WatchLag(server, hasLeader: leader is not null, now);
        var hasApplied = server.LastApplied >= _mustApply;
        var isSettled = !server.IsChangingMembers;
        var progress = (server.LastApplied, server.IncomingSnapshotBytes);

        // Only a server that is catching up reports its progress, and seldom, because it changes with each step.
        var isProgressDue = !(_isCaughtUp && hasApplied) && now - _reportedAt >= server.Options.ElectionTimeoutMax;
        var isSame = _reported is { } last && last.Role == server.Role && last.Term == server.CurrentTerm && last.Leader == leader
            && ReferenceEquals(last.Configuration, server.Configuration) && last.IsSettled == isSettled
            && ReferenceEquals(last.Problems, problems) && ReferenceEquals(last.Handlers, Handlers)
            && (leader is not null || last.LastLogIndex == server.LastLogIndex) && last.HasCutWrite == server.HasCutWrite
            && last.IsCaughtUp == _isCaughtUp && last.HasApplied == hasApplied && (!isProgressDue || last.Progress == progress);
        if (isSame)
        {
            return null;
        }

        _reportedAt = now;
        _reported = new GroupReport(server.Role, server.CurrentTerm, leader, server.Configuration, isSettled, problems)
        {
            LastLogTerm = server.LastLogTerm,
            LastLogIndex = server.LastLogIndex,
            IsCaughtUp = _isCaughtUp,
            HasApplied = hasApplied,
            HasCutWrite = server.HasCutWrite,
            Progress = progress,
            Handlers = Handlers,
        };
        return _reported;
    }

    private static bool HasLeader(ProtocolView server) => server.Role == RaftRole.Leader || server.ReliesOnLink;

    /// <summary>
    /// Decides whether the server counts as caught up. Under load, a follower is always a little behind. So it counts as caught up while it
    /// reaches each commit index soon after hearing of it, like a learner that is due for promotion (dissertation, section 4.2.1).
    /// </summary>
    private void WatchLag(ProtocolView server, bool hasLeader, TimeSpan now)
    {
        if (!hasLeader || server.LeaderCommit is not { } leaderCommit)
        {
            _isCaughtUp = false;
            _round = null;
            return;
        }

        if (server.CommitIndex >= leaderCommit)
        {
            _isCaughtUp = true;
            _round = null;
        }
        else if (_round is not { } round)
        {
            _round = new Round(leaderCommit, now);
        }
        else
        {
            var isInTime = now - round.Since < 2 * server.Options.ElectionTimeoutMax;
            var hasEnded = server.CommitIndex >= round.UpTo;
            _isCaughtUp = isInTime && (hasEnded || _isCaughtUp);
            _round = hasEnded ? new Round(leaderCommit, now) : round;
        }

        if (_isCaughtUp)
        {
            _mustApply ??= server.CommitIndex;
        }
    }

    private readonly record struct Round(LogIndex UpTo, TimeSpan Since);
}
