namespace AkkaRaft.StateMachine;

/// <summary>A member's report on its state machine. Indexes are comparable only within one history.</summary>
internal sealed record StateReport(
    Forwarding Route, long History, LogIndex LastApplied, LogIndex FailedAt, int LatestRules, IReadOnlyList<StateDigest> Digests,
    bool WantsReply)
    : IRaftWireMessage, IMonitorMessage;

internal sealed class StateReports(RaftSettings settings, ServerCore server, PeerTransport peers, StateMachineFactory stateMachines)
{
    private readonly Dictionary<ServerId, (StateReport Report, long Round)> _received = [];

    public long Round { get; private set; }

    public EntriesApplied Applied { get; set; } = new(LogIndex.Zero, NeedsTime: false, Sessions: 0);

    /// <summary>The entry that this server failed to apply, or 0.</summary>
    public LogIndex FailedAt { get; set; }

    /// <summary>The failure as clients see it. It is set once the other members have had time to report.</summary>
    public StateMachineFailure? Failure { get; set; }

    public List<StateDigest> Digests { get; } = [];

    /// <summary>The end of the log when the role or the leader last changed.</summary>
    public LogIndex InheritedUpTo { get; set; }

    public bool IsCurrent => Applied.UpTo >= InheritedUpTo;

    public int LatestRules => stateMachines.LatestRules;

    public ServerId Self => settings.ServerId;

    public IEnumerable<ServerId> OtherMembers => server.Configuration.Members.Where(member => member != Self);

    public StateReport? Of(ServerId member, long since = 0) => member == Self ? ReportTo(Self, wantsReply: false)
        : _received.TryGetValue(member, out var latest) && latest.Round >= since ? latest.Report
        : null;

    public void Exchange()
    {
        Round++;
        foreach (var member in OtherMembers)
        {
            Send(member, wantsReply: true);
        }

        foreach (var removed in _received.Keys.Except(OtherMembers).ToList())
        {
            _received.Remove(removed);
        }
    }

    public bool Accept(StateReport report)
    {
        if (report.History != server.History || !server.Configuration.IsMember(report.Route.From) || !peers.Filter.Accepts(report.Route))
        {
            return false;
        }

        _received[report.Route.From] = (report, Round);
        if (report.WantsReply)
        {
            Send(report.Route.From, wantsReply: false);
        }

        return true;
    }

    private void Send(ServerId member, bool wantsReply) =>
        peers.Directory.Tell(member, ReportTo(member, wantsReply), server.Self);

    private StateReport ReportTo(ServerId member, bool wantsReply) => new(
        new Forwarding(settings.ClusterId, Self, member), server.History, Applied.UpTo, FailedAt, stateMachines.LatestRules, [.. Digests],
        wantsReply);
}
