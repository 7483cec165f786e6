using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Feeds the state machine's actor, reports its failures, and watches for hangs and diverged states.</summary>
internal sealed class StateMachineDriver
{
    /// <summary>How often the server checks its state machine.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How many full batches the state machine's mailbox may hold. With this many, the state machine never waits for the server.
    /// </summary>
    private const long BatchesInMailbox = 4;

    /// <summary>How often a server checks itself while its group sleeps and nothing is wrong.</summary>
    private static readonly TimeSpan RestingInterval = TimeSpan.FromSeconds(30);

    private readonly ServerContext _server;
    private readonly StateMachineFactory _stateMachines;
    private readonly ReportTransport _reports;
    private readonly StateComparison _comparison;
    private readonly HangDetector _hangs;
    private readonly AccessControl _access;
    private readonly FailingCallers _failingCallers;
    private LogIndex _applied;
    private bool _isResting;
    private string? _stateProblem;

    public StateMachineDriver(
        IActorRef actor, RaftSettings settings, ServerContext server, IPeerDirectory directory, StateMachineFactory stateMachines,
        ReportTransport reports, RequestBatch batch, AccessControl access, FailingCallers failingCallers)
    {
        _server = server;
        _stateMachines = stateMachines;
        _reports = reports;
        Queue = new StateMachineQueue(actor, BatchesInMailbox * settings.Protocol.MaxBatchEntries);
        EventHandlers = new EventHandlerTable(settings, server);
        _comparison = new StateComparison(server, stateMachines, reports, batch, directory);
        _access = access;
        _failingCallers = failingCallers;
        _hangs = new HangDetector(settings, server, reports, Queue);
    }

    public StateMachineQueue Queue { get; }

    public EventHandlerTable EventHandlers { get; }

    public StateDivergence? Divergence => _comparison.Divergence;

    public ServerProblem? ProblemOfState => _stateMachines.Attached?.Problem;

    public bool Hangs => _hangs.Hangs;

    /// <summary>Whether the tick has nothing to watch. A thousand sleeping groups would otherwise keep their node busy.</summary>
    private bool MayRest => _server.Protocol is { IsAsleep: true, UnappliedEntries: 0, UnhealthyReasons: UnhealthyReasons.None }
        && Divergence is null && !_comparison.AwaitsDigests && !EventHandlers.HasBacklog;

    public void Start()
    {
        _isResting = MayRest;
        _server.StartTimer(nameof(StateMachineDriver), new Tick(), _isResting ? RestingInterval : Interval);
    }

    /// <summary>
    /// Returns to the usual interval of ticks if there is something to watch again. Call this whenever the server has handled a message.
    /// </summary>
    public void EndRestIfNeeded()
    {
        if (_isResting && !MayRest)
        {
            Start();
        }
    }

    /// <summary>Queues committed entries. <c>requests</c> has the client's request for each entry, or null.</summary>
    public void Apply(IReadOnlyList<LogEntry> entries, ClientRequest?[] requests) =>
        Queue.Tell(new EntryBatch(entries, requests, _server.CurrentTerm, _server.Now));

    public RaftStatus AddTo(RaftStatus status) => status with
    {
        StateMachineFailure = _server.Failure,
        Divergence = _comparison.Divergence,
        BuildId = BuildIds.ToText(_stateMachines.BuildId),
        StateMachineVersion = _server.Protocol.State.StateMachineVersion,
        LatestVersion = _stateMachines.LatestVersion,
        PendingTimers = _server.Protocol.State.Timers,
        LastEventPosition = _server.Protocol.State.LastEvent,
        EventHandlers = EventHandlers.Statuses(),
    };

    /// <summary>Adds the last digest that was computed for a comparison. Computing one here would hold up commands.</summary>
    public RaftStatus AddDigestTo(RaftStatus status) =>
        _reports.Digests is [.., var last] ? status with { Digest = last.Value, DigestIndex = last.Index } : status;

    /// <summary>
    /// Records the state machine's progress, which makes room in its mailbox. Call this before the protocol learns of that progress.
    /// </summary>
    public void BeforeApplied(Applied applied)
    {
        if (applied.State.StateMachineVersion > _server.Protocol.State.StateMachineVersion)
        {
            _server.Logger.UsesVersion(_server.CurrentTerm, applied.State.StateMachineVersion);
        }

        _applied = applied.UpTo;
        Queue.Update(_applied, hasFailed: _server.Protocol.FailedAt > applied.UpTo);
        _hangs.OnApplied();
    }

    public IReadOnlyList<RaftInput> AfterApplied()
    {
        PublishGauges();
        return _access.CatchUp();
    }

    /// <summary>
    /// Lifts the limit on the state machine's mailbox. Call this when the state machine has thrown, or waits for a rebuild.
    /// </summary>
    public void OnStuck()
    {
        Queue.Update(_applied, hasFailed: true);
        PublishGauges();
    }

    public void OnSkipped(EntryFailure failure)
    {
        _server.Diagnostics.CommandFailed();
        _server.Logger.CommandFailed(_server.CurrentTerm, failure);
    }

    public void OnHalted(StateMachineHalted halt)
    {
        var failure = StateMachineFailure.Of(halt, _server.Commands);
        _server.Logger.StateMachineHalted(_server.CurrentTerm, failure, halt.Failure.Cause);
        Queue.Tell(failure);
        PublishGauges();
    }

    public IReadOnlyList<RaftInput> Handle(IMonitorMessage message)
    {
        List<RaftInput> inputs = [];
        switch (message)
        {
            case HandlerFailed failed:
                EventHandlers.OnFailed(failed);
                break;
            case CommandCausedRebuild rebuild:
                _failingCallers.OnRebuilt(rebuild);
                break;
            case StateReplaced:
                Queue.OnReplaced();
                break;
            case StateDigest digest:
                _comparison.OnDigest(digest);
                break;
            case StateChecked check:
                OnStateChecked(check.Problem);
                break;
            case AlarmChanged changed:
                _server.Problems.Update(ProblemKind.Alarm, changed.Alarm);
                break;
            case BackupEnded ended:
                _server.Problems.Update(ProblemKind.BackupsFail, ended.Failure);
                break;
            case ComparisonFailed failed:
                _comparison.OnFailed(failed);
                break;
            case ReportMessage received when _reports.Accept(received):
                inputs.Add(new ReportReceived(_server.Now, received.Report));
                _comparison.Review(isOverdue: false);
                break;
            case Tick:
                Start();
                inputs.AddRange(_access.CatchUp());
                _reports.AskForLeaderToken();
                _comparison.OnTick();
                _hangs.OnTick();
                EventHandlers.OnTick();
                break;
        }

        PublishGauges();

        // Without a majority nobody knows which state is right, and no other server would serve better.
        var hasDiverged = Divergence is { Majority.Count: > 0 } divergence && divergence.Servers.Contains(_server.Id);
        if (hasDiverged != _server.Protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.Diverged))
        {
            inputs.Add(new DivergenceChanged(_server.Now, hasDiverged));
        }

        return inputs;
    }

    private void PublishGauges() => _server.Diagnostics.StateMachine = _server.Diagnostics.StateMachine with
    {
        Sessions = _server.Protocol.State.Sessions,
        StateMachineVersion = _server.Protocol.State.StateMachineVersion,
        FailedAt = _server.Protocol.AwaitsDecision ? LogIndex.Zero : _server.Protocol.FailedAt,
        DivergedAt = _comparison.Divergence?.FirstDifferent,
    };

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
}
