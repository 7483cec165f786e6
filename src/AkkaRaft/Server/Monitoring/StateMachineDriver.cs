using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Snapshots;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.Backups;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Server.Requests;
using AkkaRaft.Server.StateMachine;

namespace AkkaRaft.Server.Monitoring;

/// <summary>Feeds the state machine's actor, and monitors all members for failed entries, new rule versions and diverged states.</summary>
internal sealed class StateMachineDriver
{
    /// <summary>Enough batches that the state machine never waits for the server.</summary>
    private const long BatchesInMailbox = 4;

    /// <summary>How often the members are asked about a command that has failed, until it is left out or the state machine halts.</summary>
    private static readonly TimeSpan FailureInterval = TimeSpan.FromMilliseconds(100);

    private readonly ServerContext _server;
    private readonly StateReports _reports;
    private readonly StateMachineDecisions _decisions;
    private readonly PoisonedEntry _poisoned;
    private readonly StateComparison _comparison;
    private readonly ReplicatedTime _time;
    private readonly HangDetector _hangs;
    private readonly AccessControl _access;
    private readonly FailedCommands _failedCommands;
    private readonly DueEntries _due;
    private bool _isFailureCheckSet;
    private bool _isResting;
    private string? _stateProblem;

    public StateMachineDriver(
        IActorRef actor, RaftSettings settings, ServerContext server, IPeerDirectory directory, StateReports reports,
        ClientRequestHandler requests)
    {
        _server = server;
        _reports = reports;
        _decisions = requests.Decisions;
        Queue = new StateMachineQueue(actor, BatchesInMailbox * settings.Protocol.MaxBatchEntries);
        _failedCommands = requests.FailedCommands;
        EventHandlers = requests.EventHandlers;
        _due = new DueEntries(server, reports, requests);
        _poisoned = new PoisonedEntry(settings, server, reports, Queue, _failedCommands);
        _comparison = new StateComparison(settings, server, reports, Queue, requests, directory);
        _access = requests.Access;
        _time = new ReplicatedTime(settings, server, requests.Pending);
        _hangs = new HangDetector(settings, server, reports, Queue);
    }

    public StateMachineQueue Queue { get; }

    public EventHandlerTable EventHandlers { get; }

    public StateMachineFailure? Failure => _reports.Failure;

    public StateDivergence? Divergence => _comparison.Divergence;

    public ServerProblem? ProblemOfState => _reports.ProblemOfState;

    public bool Hangs => _hangs.Hangs;

    private LogIndex HaltedAt => _poisoned.IsUndecided ? LogIndex.Zero : _reports.FailedAt;

    /// <summary>Whether the tick has nothing to watch. A thousand sleeping groups would otherwise keep their node busy.</summary>
    private bool MayRest => _server.Protocol is { IsAsleep: true, UnappliedEntries: 0, Unfitness: Unfitness.None }
        && _reports.FailedAt == LogIndex.Zero && Divergence is null && !_decisions.IsOpen && !_comparison.AwaitsDigests;

    public void Start()
    {
        _isResting = MayRest;
        _server.StartTimer(nameof(StateMachineDriver), new Tick(), _isResting ? StateReports.RestingInterval : StateReports.Interval);
    }

    /// <summary>Call this whenever the server has handled a message.</summary>
    public void EndRestIfNeeded()
    {
        if (_isResting && !MayRest)
        {
            Start();
        }
    }

    /// <summary>Queues committed entries. <c>requests</c> has the client's request for each entry, or null.</summary>
    public void Apply(IReadOnlyList<LogEntry> entries, ClientRequest?[] requests) =>
        Queue.Tell(new ApplyEntries(_server.CurrentTerm, _server.Now, entries, requests));

    public void Serve(LogIndex readIndex, IReadOnlyList<QueryRequest> queries) =>
        Queue.Tell(new ServeQueries(_server.CurrentTerm, readIndex, queries));

    public void Fail(FailEntry decision) => Queue.Tell(decision);

    public void Restore(SnapshotMetadata snapshot) => Queue.Tell(new RestoreState(snapshot));

    public RaftStatus AddTo(RaftStatus status) => status with
    {
        StateMachineFailure = _reports.Failure,
        Divergence = _comparison.Divergence,
        RulesVersion = _reports.Applied.RulesVersion,
        LatestRulesVersion = _reports.LatestRulesVersion,
        PendingTimers = _reports.Applied.Context.Timers,
        LastEventPosition = _reports.Applied.Context.LastEvent,
        EventHandlers = EventHandlers.Statuses(),
    };

    /// <summary>Adds the last digest that was computed for a comparison. Computing one here would hold up commands.</summary>
    public RaftStatus AddDigestTo(RaftStatus status) =>
        _reports.Digests is [.., var last] ? status with { Digest = last.Value, DigestIndex = last.Index } : status;

    public void OnRoleChanged()
    {
        _time.OnRoleChanged();
        _due.OnRoleChanged();
        _failedCommands.OnRoleChanged();
        _reports.AskForLeaderToken();
        _reports.InheritedUpTo = _server.LastLogIndex;
    }

    /// <summary>Records the state machine's progress, which makes room in its mailbox.</summary>
    public void ReleaseUpTo(LogIndex applied)
    {
        Queue.Applied(applied);
        _hangs.OnApplied();
    }

    public IReadOnlyList<RaftInput> OnApplied(EntriesApplied applied)
    {
        if (applied.RulesVersion > _reports.Applied.RulesVersion)
        {
            _server.Logger.UsesRules(_server.CurrentTerm, applied.RulesVersion);
        }

        var wasCurrent = _reports.IsCurrent;
        _reports.Applied = applied;
        _server.Diagnostics.StateMachine =
            _server.Diagnostics.StateMachine with { Sessions = applied.Sessions, RulesVersion = applied.RulesVersion };
        _time.Update(applied.NeedsTime);
        _server.Clock.Observe(applied.Context.Now, _server.Now);

        var barrier = _access.CatchUp();
        var due = _due.Check();
        if (wasCurrent && barrier.Count == 0)
        {
            return due;
        }

        // A new leader can decide on the rules as soon as it has caught up.
        return [.. barrier, .. wasCurrent ? [] : _decisions.OnTick(), .. due];
    }

    public IReadOnlyList<RaftInput> OnMessage(IMonitorMessage message)
    {
        List<RaftInput> inputs = [];
        switch (message)
        {
            case ApplyFailed failed:
                inputs.AddRange(OnApplyFailed(failed.Cause));
                break;
            case CheckFailure:
                inputs.AddRange(OnCheckFailure());
                break;
            case StateMachineContinues:
                Queue.OnContinued();
                _poisoned.Reset();
                _failedCommands.OnLeftOut();
                break;
            case NotLeftOut kept:
                Queue.OnFailed();
                inputs.Add(new EntryNotLeftOut(_server.Now, kept.Index));
                break;
            case HandlerFailed failed:
                EventHandlers.OnFailed(failed);
                break;
            case Alarm:
                inputs.AddRange(_due.OnAlarm());
                break;
            case StateReplaced replaced:
                Queue.OnReplaced();
                _poisoned.Reset();
                _failedCommands.Reset();
                _comparison.OnReplaced(replaced);
                break;
            case StateDigest digest:
                _comparison.OnDigest(digest);
                break;
            case StateChecked check:
                OnStateChecked(check.Problem);
                break;
            case BackupEnded { Failure: { } why }:
                _server.Problems.Report(ProblemKind.BackupsFail, $"{_server.Id} cannot take its scheduled backup: {why}");
                break;
            case BackupEnded:
                _server.Problems.Clear(ProblemKind.BackupsFail);
                break;
            case ComparisonFailed failed:
                _comparison.OnFailed(failed);
                break;
            case StateReport report when _reports.Accept(report):
                _poisoned.Review();
                inputs.AddRange(_failedCommands.Review());
                inputs.AddRange(_decisions.Review());
                _comparison.Review(isOverdue: false);
                break;
            case TimeEntryDue:
                inputs.AddRange(_time.OnDue());
                break;
            case Tick:
                Start();
                inputs.AddRange(_access.CatchUp());
                _reports.AskForLeaderToken();
                _poisoned.OnTick();
                inputs.AddRange(_decisions.OnTick());
                inputs.AddRange(_comparison.OnTick());
                inputs.AddRange(_due.Check());
                _hangs.OnTick();
                break;
        }

        _server.Diagnostics.StateMachine =
            _server.Diagnostics.StateMachine with { FailedAt = HaltedAt, DivergedAt = _comparison.Divergence?.FirstDifferent };
        inputs.AddRange(ChangesOfFitness());
        return inputs;
    }

    private IReadOnlyList<RaftInput> OnApplyFailed(ApplyFailedException cause)
    {
        Queue.OnFailed();
        _poisoned.OnFailed(cause);
        if (cause.CanContinue)
        {
            ScheduleFailureCheck();
        }
        else
        {
            // Check again soon. The followers first need time to receive the commit index and try the entry themselves.
            _server.StartTimer(nameof(StateMachineDriver), new Tick(), StateReports.Interval / 4);
        }

        return _failedCommands.OnFailed(cause);
    }

    private IReadOnlyList<RaftInput> OnCheckFailure()
    {
        _isFailureCheckSet = false;
        if (!_poisoned.IsUndecided)
        {
            return [];
        }

        ScheduleFailureCheck();
        _poisoned.OnTick();
        return _failedCommands.Review();
    }

    private void ScheduleFailureCheck()
    {
        if (!_isFailureCheckSet)
        {
            _isFailureCheckSet = true;
            _server.StartTimer(nameof(CheckFailure), new CheckFailure(), FailureInterval);
        }
    }

    private IReadOnlyList<RaftInput> ChangesOfFitness()
    {
        var hasFailed = HaltedAt != LogIndex.Zero;

        // Without a majority nobody knows which state is right, and no other server would serve better.
        var hasDiverged = Divergence is { Majority.Count: > 0 } divergence && divergence.Servers.Contains(_reports.Self);
        var known = _server.Protocol.Unfitness;
        if (hasFailed != known.HasFlag(Unfitness.StateMachineFailed) || hasDiverged != known.HasFlag(Unfitness.Diverged))
        {
            return [new StateMachineChanged(_server.Now, hasFailed, hasDiverged)];
        }

        return [];
    }

    private void OnStateChecked(string? problem)
    {
        if (problem is null)
        {
            _server.Problems.Clear(ProblemKind.StateNotRestorable);
        }
        else if (problem != _stateProblem)
        {
            _server.Logger.StateWouldChange(_server.CurrentTerm, problem);
            _server.Problems.Report(ProblemKind.StateNotRestorable, $"the state would not survive a snapshot: {problem}");
        }

        _stateProblem = problem;
    }

    private sealed record Tick : IMonitorMessage;

    private sealed record CheckFailure : IMonitorMessage;
}
