using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.StateMachine;

internal interface IMonitorMessage;

/// <summary>Feeds the state machine's actor, and monitors all members for failed entries, new rule versions and diverged states.</summary>
internal sealed class StateMachineDriver
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ServerCore _server;
    private readonly StateReports _reports;
    private readonly StateMachineDecisions _decisions;
    private readonly PoisonedEntry _poisoned;
    private readonly StateComparison _comparison;
    private readonly ReplicatedTime _time;
    private readonly HangDetector _hangs;
    private readonly AccessControl _access;
    private string? _stateProblem;

    public StateMachineDriver(
        IActorRef actor, RaftSettings settings, ServerCore server, PeerDirectory directory, StateReports reports,
        ClientRequestHandler requests)
    {
        (_server, _reports, _decisions) = (server, reports, requests.Decisions);
        Queue = new StateMachineQueue(actor, 4L * settings.Protocol.MaxBatchEntries);
        _poisoned = new PoisonedEntry(server, reports, Queue);
        _comparison = new StateComparison(settings, server, reports, Queue, requests, directory);
        _access = requests.Access;
        _time = new ReplicatedTime(settings, server, requests.Pending);
        _hangs = new HangDetector(settings, server, reports, Queue);
    }

    public StateMachineQueue Queue { get; }

    public StateMachineFailure? Failure => _reports.Failure;

    public StateDivergence? Divergence => _comparison.Divergence;

    public bool Hangs => _hangs.Hangs;

    public void Start() => _server.StartTimer(nameof(StateMachineDriver), new Tick(), Interval);

    public RaftStatus AddTo(RaftStatus status) => status with
    {
        StateMachineFailure = _reports.Failure,
        Divergence = _comparison.Divergence,
        Rules = _reports.Applied.Rules,
        LatestRules = _reports.LatestRules,
    };

    /// <summary>Adds the last digest that was computed for a comparison. Computing one here would hold up commands.</summary>
    public RaftStatus AddDigestTo(RaftStatus status) =>
        _reports.Digests is [.., var last] ? status with { Digest = last.Value, DigestIndex = last.Index } : status;

    public void OnRoleChanged()
    {
        _time.OnRoleChanged();
        _reports.AskForLeaderToken();
        _reports.InheritedUpTo = _server.LastLogIndex;
    }

    public void OnApplied(EntriesApplied applied)
    {
        Queue.Applied(applied.UpTo);
        _hangs.OnApplied();
        _server.Step(new Applied(_server.Now, applied.UpTo));
        if (applied.Rules > _reports.Applied.Rules)
        {
            _server.Log.UsesRules(_server.CurrentTerm, applied.Rules);
        }

        var wasCurrent = _reports.IsCurrent;
        _reports.Applied = applied;
        _server.Diagnostics.StateMachine = _server.Diagnostics.StateMachine with { Sessions = applied.Sessions, Rules = applied.Rules };
        if (!wasCurrent)
        {
            _decisions.OnTick();
        }

        _time.Update(applied.NeedsTime);
    }

    public void OnMessage(IMonitorMessage message)
    {
        switch (message)
        {
            case ApplyFailed failed:
                Queue.OnFailed();
                _poisoned.OnFailed(failed.Cause);

                // Check again soon. The followers first need time to receive the commit index and try the entry themselves.
                _server.StartTimer(nameof(StateMachineDriver), new Tick(), Interval / 4);
                break;
            case StateReplaced replaced:
                Queue.OnReplaced();
                _poisoned.OnReplaced();
                _comparison.OnReplaced(replaced);
                break;
            case StateDigest digest:
                _comparison.OnDigest(digest);
                break;
            case StateChecked check:
                OnStateChecked(check.Problem);
                break;
            case ComparisonFailed failed:
                _comparison.OnFailed(failed);
                break;
            case StateReport report when _reports.Accept(report):
                _poisoned.Review();
                _decisions.Review();
                _comparison.Review(isOverdue: false);
                break;
            case TimeEntryDue:
                _time.OnDue();
                break;
            case Tick:
                Start();
                _access.OnTick();
                _reports.AskForLeaderToken();
                _poisoned.OnTick();
                _decisions.OnTick();
                _comparison.OnTick();
                _hangs.OnTick();
                break;
        }

        _server.Diagnostics.StateMachine =
            _server.Diagnostics.StateMachine with { FailedAt = _reports.FailedAt, DivergedAt = _comparison.Divergence?.FirstDifferent };
        ReportFitness();
    }

    private void ReportFitness()
    {
        var hasFailed = _reports.FailedAt != LogIndex.Zero;

        // Without a majority nobody knows which state is right, and no other server would serve better.
        var hasDiverged = Divergence is { Majority.Count: > 0 } divergence && divergence.Servers.Contains(_reports.Self);
        var known = _server.Protocol.Unfitness;
        if (hasFailed != known.HasFlag(Unfitness.StateMachineFailed) || hasDiverged != known.HasFlag(Unfitness.Diverged))
        {
            _server.Step(new StateMachineChanged(_server.Now, hasFailed, hasDiverged));
        }
    }

    private void OnStateChecked(string? problem)
    {
        if (problem is null)
        {
            _server.Problems.Clear(ProblemKind.StateNotRestorable);
        }
        else if (problem != _stateProblem)
        {
            _server.Log.StateWouldChange(_server.CurrentTerm, problem);
            _server.Problems.Report(ProblemKind.StateNotRestorable, $"the state would not survive a snapshot: {problem}");
        }

        _stateProblem = problem;
    }

    private sealed record Tick : IMonitorMessage;
}

internal sealed record ApplyFailed(ApplyFailedException Cause) : IMonitorMessage;

internal sealed record StateReplaced(LogIndex Index, bool IsReinstalled) : IMonitorMessage;

internal sealed record ComparisonFailed(string What, Exception Cause) : IMonitorMessage;

internal sealed record TimeEntryDue : IMonitorMessage;

/// <summary>The state machine's progress. <c>LastCommand</c> is the index of the last command or restored snapshot, or 0.</summary>
internal sealed record EntriesApplied(
    LogIndex UpTo, bool NeedsTime, int Sessions, int Rules, LogIndex LastCommand, LogIndex LastCompared, bool HasDigest);

/// <summary>
/// Bounds the mailbox of a slow state machine by holding messages back. Held messages use little memory, because they only refer to entries
/// in the log. The mailbox may exceed the limit by one message.
/// </summary>
internal sealed class StateMachineQueue(IActorRef stateMachine, long maxEntries)
{
    private readonly Queue<object> _waiting = [];
    private LogIndex _applied;
    private bool _hasFailed;

    public bool IsRestoring { get; private set; }

    /// <summary>The last entry in the mailbox of the state machine.</summary>
    public LogIndex LastSent { get; private set; }

    public int Waiting => _waiting.Count;

    public void Tell(object message)
    {
        IsRestoring |= message is RestoreState;
        _waiting.Enqueue(message);
        SendWaiting();
    }

    public void Applied(LogIndex upTo)
    {
        _applied = upTo;
        SendWaiting();
    }

    /// <summary>Lifts the limit, because the actor must receive all entries in order to fail their requests.</summary>
    public void OnFailed()
    {
        _hasFailed = true;
        SendWaiting();
    }

    public void OnReplaced() => (_hasFailed, IsRestoring) = (false, false);

    private void SendWaiting()
    {
        while (_waiting.TryPeek(out var next) && (_hasFailed || next is not ApplyEntries || LastSent - _applied < maxEntries))
        {
            _waiting.Dequeue();
            LastSent = next switch
            {
                ApplyEntries apply => apply.Entries[^1].Index,
                RestoreState restore => restore.Snapshot.LastIncludedIndex,
                _ => LastSent,
            };
            stateMachine.Tell(next);
        }
    }
}

/// <summary>A member's report on its state machine. Indexes are comparable only within one history.</summary>
internal sealed record StateReport(
    Forwarding Route, long History, LogIndex LastApplied, LogIndex FailedAt, int LatestRules, IReadOnlyList<StateDigest> Digests,
    bool WantsReply)
    : IRaftWireMessage, IMonitorMessage, IDeadLetterSuppression
{
    /// <summary>The sender's token; see <see cref="MemberTokens"/>. Empty if the state machine has no users. Never log it.</summary>
    public string Token { get; init; } = "";
}

internal sealed class StateReports(RaftSettings settings, ServerCore server, PeerTransport peers, StateMachineFactory stateMachines)
{
    private readonly Dictionary<ServerId, (StateReport Report, long Round)> _received = [];

    /// <summary>The last term whose leader has sent its token. A leader that restarts has a new token, and a new term.</summary>
    private Term _leaderTokenTerm;

    public long Round { get; private set; }

    public EntriesApplied Applied { get; set; } = new(default, NeedsTime: false, Sessions: 0, Rules: 1, default, default, HasDigest: false);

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

        _received[report.Route.From] = (report, Round);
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
        new Forwarding(settings.ClusterId, Self, member), server.History, Applied.UpTo, FailedAt, stateMachines.LatestRules, [.. Digests],
        wantsReply)
    {
        Token = stateMachines.Attached is null ? "" : stateMachines.MemberTokens.Own,
    };
}

/// <summary>
/// Advances the replicated clock by periodically proposing a TimeEntry while sessions or the state machine need it. The clock counts
/// only the time during which this server is the leader.
/// </summary>
internal sealed class ReplicatedTime(RaftSettings settings, ServerCore server, PendingRequests pending)
{
    private bool _isNeeded;
    private bool _timerIsSet;
    private TimeSpan? _proposedUpTo;
    private bool _isPending;

    public void OnRoleChanged() => _proposedUpTo = null;

    public void Update(bool isNeeded)
    {
        _isNeeded = isNeeded;
        if (!_isNeeded || server.Role != RaftRole.Leader)
        {
            _proposedUpTo = null;
            return;
        }

        _proposedUpTo ??= server.Now;
        if (!_timerIsSet)
        {
            _timerIsSet = true;
            server.StartTimer(nameof(TimeEntryDue), new TimeEntryDue(), settings.TimeEntryInterval);
        }
    }

    public void OnDue()
    {
        _timerIsSet = false;
        Update(_isNeeded);
        if (_proposedUpTo is not { } from || _isPending)
        {
            return;
        }

        var id = pending.Add(new OwnRequest(failure =>
        {
            // A rejected entry never entered the log, so carry its elapsed time over to the next entry.
            _proposedUpTo = failure is Rejection && _proposedUpTo is not null ? from : _proposedUpTo;
            _isPending = false;
        }));
        var now = server.Now;
        (_isPending, _proposedUpTo) = (true, now);
        server.Step(new Propose(now, [new Proposal(id, new TimeEntry(now - from), Forwarded: true)]));
    }
}
