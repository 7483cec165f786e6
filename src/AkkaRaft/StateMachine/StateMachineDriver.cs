using Akka.Actor;

namespace AkkaRaft.StateMachine;

internal interface IMonitorMessage;

/// <summary>Feeds the state machine's actor, and watches all members for poisoned entries, new rules and divergence.</summary>
internal sealed class StateMachineDriver
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ServerCore _server;
    private readonly StateReports _reports;
    private readonly StateMachineDecisions _decisions;
    private readonly PoisonedEntry _poisoned;
    private readonly StateComparison _comparison;
    private readonly ReplicatedTime _time;

    public StateMachineDriver(
        IActorRef actor, RaftSettings settings, ServerCore server, PeerDirectory directory, StateReports reports,
        ClientRequestHandler requests)
    {
        (_server, _reports, _decisions) = (server, reports, requests.Decisions);
        Queue = new StateMachineQueue(actor, 4L * settings.Protocol.MaxBatchEntries);
        _poisoned = new PoisonedEntry(server, reports, Queue, requests);
        _comparison = new StateComparison(settings, server, reports, Queue, requests, directory);
        _time = new ReplicatedTime(settings, server, requests.Pending);
    }

    public StateMachineQueue Queue { get; }

    public void Start() => _server.StartTimer(nameof(StateMachineDriver), new Tick(), Interval);

    public RaftStatus AddTo(RaftStatus status) => status with
    {
        StateMachineFailure = _reports.Failure,
        Divergence = _comparison.Divergence,
        Rules = _reports.Applied.Rules,
        LatestRules = _reports.LatestRules,
    };

    public void OnRoleChanged()
    {
        _time.OnRoleChanged();
        _reports.InheritedUpTo = _server.LastLogIndex;
    }

    public void OnApplied(EntriesApplied applied)
    {
        Queue.Applied(applied.UpTo);
        _server.Step(new Applied(_server.Now, applied.UpTo));
        if (applied.Rules > _reports.Applied.Rules)
        {
            _server.Log.UsesRules(_server.CurrentTerm, applied.Rules);
        }

        var wasCurrent = _reports.IsCurrent;
        _reports.Applied = applied;
        _server.Diagnostics.StateMachine = (applied.Sessions, applied.Rules, _reports.FailedAt, _comparison.Divergence?.FirstDifferent);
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
                _poisoned.OnFailed(failed.Cause);

                // By then the followers have received the commit index, and have applied the entry if they can.
                _server.StartTimer(nameof(StateMachineDriver), new Tick(), Interval / 4);
                break;
            case StateReplaced replaced:
                _poisoned.OnReplaced();
                _comparison.OnReplaced(replaced);
                break;
            case StateDigest digest:
                _comparison.OnDigest(digest);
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
                _poisoned.OnTick();
                _decisions.OnTick();
                _comparison.OnTick();
                break;
        }

        _server.Diagnostics.StateMachine =
            _server.Diagnostics.StateMachine with { FailedAt = _reports.FailedAt, DivergedAt = _comparison.Divergence?.FirstDifferent };
    }

    private sealed record Tick : IMonitorMessage;
}

internal sealed record ApplyFailed(ApplyFailedException Cause) : IMonitorMessage;

internal sealed record StateReplaced(Core.LogIndex Index, bool IsReinstalled) : IMonitorMessage;

internal sealed record ComparisonFailed(string What, Exception Cause) : IMonitorMessage;
