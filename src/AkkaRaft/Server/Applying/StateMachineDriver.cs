using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Feeds the state machine's actor, reports its failures, and watches for hangs.</summary>
internal sealed class StateMachineDriver
{
    /// <summary>How often the server checks its state machine.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>How often a server checks itself while its group sleeps and nothing is wrong.</summary>
    private static readonly TimeSpan RestingInterval = TimeSpan.FromSeconds(30);

    private readonly IActorRef _actor;
    private readonly ServerContext _server;
    private readonly StateMachineFactory _stateMachines;
    private readonly ReportTransport _reports;
    private readonly HangDetector _hangs;
    private bool _isResting;

    public StateMachineDriver(
        IActorRef actor, RaftSettings settings, ServerContext server, StateMachineFactory stateMachines, ReportTransport reports)
    {
        _actor = actor;
        _server = server;
        _stateMachines = stateMachines;
        _reports = reports;
        EventHandlers = new EventHandlerTable(settings, server);
        _hangs = new HangDetector(settings, server, reports);
    }

    public EventHandlerTable EventHandlers { get; }

    public StateDivergence? Divergence => StateDivergence.Of(_server.Protocol);

    public ServerProblem? ProblemOfState => _stateMachines.Attached?.Problem;

    public bool Hangs => _hangs.Hangs;

    /// <summary>Whether the tick has nothing to watch. A thousand sleeping groups would otherwise keep their node busy.</summary>
    private bool MayRest => _server.Protocol is { IsAsleep: true, UnappliedEntries: 0, UnhealthyReasons: UnhealthyReasons.None }
        && _server.Protocol.DivergedMembers.Count == 0 && !EventHandlers.HasBacklog;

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

    /// <summary>Sends a message to the state machine's actor. Its mailbox needs no limit: the core limits the unapplied entries.</summary>
    public void Tell(object message) => _actor.Tell(message);

    public void Apply(Apply apply)
    {
        _hangs.LastSent = apply.Entries[^1].Index;
        Tell(new EntryBatch(apply.Entries, apply.Requests, _server.CurrentTerm, _server.Now) { LastDigest = apply.LastDigest });
    }

    public void Restore(RestoreSnapshot restore)
    {
        _hangs.LastSent = restore.Snapshot.LastIncludedIndex;
        _hangs.IsRestoring = true;
        if (_server.Protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.Diverged))
        {
            _server.Logger.TakesLeadersState(_server.CurrentTerm, _server.Protocol.FailedAt, restore.Snapshot.LastIncludedIndex);
        }

        Tell(restore);
    }

    public void Rebuild(RebuildState rebuild)
    {
        _hangs.IsRestoring = true;
        Tell(rebuild);
    }

    public RaftStatus AddTo(RaftStatus status) => status with
    {
        StateMachineFailure = _server.Failure,
        Divergence = Divergence,
        BuildId = BuildIds.ToText(_stateMachines.BuildId),
        StateMachineVersion = _server.Protocol.State.StateMachineVersion,
        LatestVersion = _stateMachines.LatestVersion,
        PendingTimers = _server.Protocol.State.Timers,
        LastEventPosition = _server.Protocol.State.LastEvent,
        EventHandlers = EventHandlers.Statuses(),
    };

    /// <summary>Adds the last digest that was computed for a comparison. Computing one here would hold up commands.</summary>
    public RaftStatus AddDigestTo(RaftStatus status) =>
        _server.Protocol.Digest is { Digest: not null } last ? status with { Digest = last.Digest, DigestIndex = last.Index } : status;

    /// <summary>Records the state machine's progress. Call this before the protocol learns of it.</summary>
    public void BeforeApplied(Applied applied)
    {
        if (applied.State.StateMachineVersion > _server.Protocol.State.StateMachineVersion)
        {
            _server.Logger.UsesVersion(_server.CurrentTerm, applied.State.StateMachineVersion);
        }

        _hangs.OnApplied();
    }

    public void OnDigested(StateDigested digested)
    {
        if (digested.Digest is not null)
        {
            _server.Problems.Clear(ProblemKind.ComparisonFails);
        }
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
        Tell(failure);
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
            case StateReplaced:
                _hangs.IsRestoring = false;
                break;
            case ComparisonFailed failed:
                _server.Logger.ComparisonFailed(_server.CurrentTerm, failed.What, failed.Cause);
                _server.Problems.Report(ProblemKind.ComparisonFails, $"{_server.Id} {failed.What}: {FailureText.Of(failed.Cause)}");
                break;
            case ReportMessage received when _reports.Accept(received):
                inputs.Add(new ReportReceived(_server.Now, received.Report));
                break;
            case Tick:
                Start();
                _reports.AskForLeaderToken();
                _hangs.OnTick();
                EventHandlers.OnTick();
                break;
        }

        PublishGauges();
        return inputs;
    }

    public void PublishGauges() => _server.Diagnostics.StateMachine = _server.Diagnostics.StateMachine with
    {
        Sessions = _server.Protocol.State.Sessions,
        StateMachineVersion = _server.Protocol.State.StateMachineVersion,
        FailedAt = _server.Protocol.AwaitsDecision ? LogIndex.Zero : _server.Protocol.FailedAt,
        DivergedAt = Divergence?.FirstDifferent,
    };

    private sealed record Tick : IMonitorMessage;
}
