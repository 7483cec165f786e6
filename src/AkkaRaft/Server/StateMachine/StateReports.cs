using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Protocol;

namespace AkkaRaft.Server.StateMachine;

/// <summary>Exchanges reports on the state machine with the other members, and holds this server's own.</summary>
internal sealed class StateReports(RaftSettings settings, ServerContext server, PeerTransport peers, StateMachineFactory stateMachines)
{
    /// <summary>How often the members are checked, and how long they get to answer.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>How often a server checks itself while its group sleeps and nothing is wrong.</summary>
    public static readonly TimeSpan RestingInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<ServerId, ReceivedReport> _received = [];

    /// <summary>The last term whose leader has sent its token. A leader that restarts has a new token, and a new term.</summary>
    private Term _leaderTokenTerm;

    public long Round { get; private set; }

    public EntriesApplied Applied { get; set; } =
        new(default, NeedsTime: false, Sessions: 0, RulesVersion: 1, default, default, HasDigest: false);

    /// <summary>The entry that this server failed to apply, or 0.</summary>
    public LogIndex FailedAt { get; set; }

    /// <summary>Set while this server could continue without the entry at which it has failed.</summary>
    public FailureWitness? Witness { get; set; }

    /// <summary>The failure as clients see it. It is set once the other members have had time to report.</summary>
    public StateMachineFailure? Failure { get; set; }

    public ServerProblem? ProblemOfState => stateMachines.Attached?.Problem;

    public List<StateDigest> Digests { get; } = [];

    /// <summary>The end of the log when the role or the leader last changed.</summary>
    public LogIndex InheritedUpTo { get; set; }

    /// <summary>Whether the entries of earlier leaders are applied.</summary>
    public bool IsCurrent => Applied.UpTo >= InheritedUpTo;

    public int LatestRulesVersion => stateMachines.LatestRulesVersion;

    public ServerId Self => settings.ServerId;

    public IEnumerable<ServerId> OtherMembers => server.Configuration.Members.Where(member => member != Self);

    /// <summary>Returns a member's latest report, or null if none has arrived since the given round began.</summary>
    public StateReport? Of(ServerId member, long since = 0)
    {
        if (member == Self)
        {
            return ReportTo(Self, wantsReply: false);
        }

        return _received.TryGetValue(member, out var latest) && latest.Round >= since ? latest.Report : null;
    }

    /// <summary>Begins a round: sends this server's report to all members, and asks for theirs.</summary>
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

    /// <summary>Sends this server's report to the leader, unless it is the leader.</summary>
    public void TellLeader()
    {
        if (server.Leader is { } leader && leader != Self)
        {
            Send(leader, wantsReply: false);
        }
    }

    public void AskForLeaderToken()
    {
        if (stateMachines.Attached is null || server.Leader is not { } leader || _leaderTokenTerm == server.CurrentTerm)
        {
            return;
        }

        if (leader == Self)
        {
            stateMachines.MemberTokens.OfLeader = stateMachines.MemberTokens.Own;
        }
        else
        {
            Send(leader, wantsReply: true);
        }
    }

    public bool Accept(StateReport report)
    {
        if (report.History != server.History || !server.Configuration.IsMember(report.Route.From) || !peers.Filter.Accepts(report.Route))
        {
            return false;
        }

        _received[report.Route.From] = new ReceivedReport(report, Round);
        stateMachines.MemberTokens.Remember(report.Route.From, report.Token);
        if (report.Route.From == server.Leader)
        {
            stateMachines.MemberTokens.OfLeader = report.Token;
            _leaderTokenTerm = server.CurrentTerm;
        }

        if (report.WantsReply)
        {
            Send(report.Route.From, wantsReply: false);
        }

        return true;
    }

    private void Send(ServerId member, bool wantsReply) => peers.Directory.Tell(member, ReportTo(member, wantsReply), server.Self);

    private StateReport ReportTo(ServerId member, bool wantsReply) => new(
        new Forwarding(settings.ClusterId, Self, member), server.History, Applied.UpTo, FailedAt, stateMachines.LatestRulesVersion,
        [.. Digests], wantsReply)
    {
        Token = stateMachines.Attached is null ? "" : stateMachines.MemberTokens.Own,
        CommitIndex = server.CommitIndex,
        Witness = Witness,
    };

    private sealed record ReceivedReport(StateReport Report, long Round);
}
