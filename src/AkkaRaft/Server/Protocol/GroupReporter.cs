using AkkaRaft.Core;

namespace AkkaRaft.Server.Protocol;

/// <summary>Keeps a server that is one of many in step with its node. Without such a node, it does nothing.</summary>
internal sealed class GroupReporter(IGroupHost? host, ServerContext server)
{
    private GroupReport? _reported;
    private string? _problem;
    private bool _isGathering;

    /// <summary>The timeout that the node has been asked to send back.</summary>
    private ElectionTimeout? _awaited;

    /// <summary>The inputs that follow <see cref="Started"/>.</summary>
    public IReadOnlyList<RaftInput> OnStarted() =>
        host?.Initial is { } initial ? [new Bootstrap(server.Now, initial), .. OnNodeChanged()] : OnNodeChanged();

    public IReadOnlyList<RaftInput> OnNodeChanged()
    {
        if (host is null)
        {
            return [];
        }

        // A change of the disk wakes a leader, so report only real ones.
        var links = new LinksChanged(server.Now, host.Linked);
        var isFull = host.IsDiskFull;
        var wasFull = server.Protocol.Unfitness.HasFlag(Unfitness.DiskFull);
        return isFull == wasFull ? [links] : [links, new DiskSpaceChanged(server.Now, isFull)];
    }

    /// <summary>
    /// Holds back a timeout that would start an election, until the node has room for it. If all groups campaigned at once, their votes
    /// would queue for longer than the timeout, and each round would start another.
    /// </summary>
    public bool MustAwaitTurn(TimerTick tick)
    {
        if (host is null || tick is not ElectionTimeout timeout || ReferenceEquals(timeout, _awaited))
        {
            return false;
        }

        var protocol = server.Protocol;
        var hasLeader = protocol.Role == RaftRole.Leader || protocol.ReliesOnLink;
        if (hasLeader || server.Now < protocol.ElectionDeadline || !protocol.Configuration.IsVoter(server.Id))
        {
            return false;
        }

        _awaited = timeout;
        host.AwaitTurn(timeout);
        return true;
    }

    /// <summary>
    /// Holds back a leader's proposals while earlier ones are under way. Each of many groups gets its commands one by one, and a round of
    /// replication costs about the same for one as for several. The wait ends when entries are applied, or at the next timer.
    /// </summary>
    public bool Gathers(bool canWait)
    {
        _isGathering = host is not null && canWait && server.Role == RaftRole.Leader && server.LastApplied < server.LastLogIndex;
        return _isGathering;
    }

    /// <summary>Returns whether proposals were held back.</summary>
    public bool EndGathering()
    {
        var wasGathering = _isGathering;
        _isGathering = false;
        return wasGathering;
    }

    public void OnProblems(IReadOnlyList<ServerProblem> problems)
    {
        _problem = problems.Count > 0 ? $"{problems[0].Kind}: {problems[0].Description}" : null;
        ReportIfChanged();
    }

    /// <summary>Call this after each step, before its messages are sent.</summary>
    public void ReportIfChanged()
    {
        if (host is null)
        {
            return;
        }

        var protocol = server.Protocol;
        var leader = protocol.Role == RaftRole.Leader || protocol.ReliesOnLink ? protocol.Leader : null;
        var isSettled = !protocol.IsChangingMembers;
        var isSame = _reported is { } last && last.Role == protocol.Role && last.Term == protocol.CurrentTerm && last.Leader == leader
            && ReferenceEquals(last.Configuration, protocol.Configuration) && last.IsSettled == isSettled && last.Problem == _problem;
        if (!isSame)
        {
            _reported = new GroupReport(protocol.Role, protocol.CurrentTerm, leader, protocol.Configuration, isSettled, _problem);
            host.Report(_reported);
        }
    }
}
