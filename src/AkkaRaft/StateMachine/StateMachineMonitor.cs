namespace AkkaRaft.StateMachine;

internal interface IMonitorMessage;

/// <summary>Watches the state machines of all members for poisoned entries, new rules and divergence.</summary>
internal sealed class StateMachineMonitor(
    IServerPort server, StateReports reports, PoisonedEntry poisoned, StateMachineDecisions decisions, StateComparison comparison,
    RaftServerLogger log)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public StateMachineDecisions Decisions => decisions;

    public void Start() => server.StartTimer(nameof(StateMachineMonitor), new Tick(), Interval);

    public RaftStatus AddTo(RaftStatus status) => status with
    {
        StateMachineFailure = reports.Failure,
        Divergence = comparison.Divergence,
        Rules = reports.Applied.Rules,
        LatestRules = reports.LatestRules,
    };

    public void OnRoleChanged() => reports.InheritedUpTo = server.LastLogIndex;

    public void OnApplied(EntriesApplied applied)
    {
        if (applied.Rules > reports.Applied.Rules)
        {
            log.UsesRules(server.CurrentTerm, applied.Rules);
        }

        var wasCurrent = reports.IsCurrent;
        reports.Applied = applied;
        server.Diagnostics.StateMachine = (applied.Sessions, applied.Rules, reports.FailedAt, comparison.Divergence?.FirstDifferent);
        if (!wasCurrent)
        {
            decisions.OnTick();
        }
    }

    public void OnMessage(IMonitorMessage message)
    {
        switch (message)
        {
            case ApplyFailed failed:
                poisoned.OnFailed(failed.Cause);

                // By then the followers have received the commit index, and have applied the entry if they can.
                server.StartTimer(nameof(StateMachineMonitor), new Tick(), Interval / 4);
                break;
            case StateReplaced replaced:
                poisoned.OnReplaced();
                comparison.OnReplaced(replaced);
                break;
            case StateDigest digest:
                comparison.OnDigest(digest);
                break;
            case ComparisonFailed failed:
                comparison.OnFailed(failed);
                break;
            case StateReport report when reports.Accept(report):
                poisoned.Review();
                decisions.Review();
                comparison.Review(isOverdue: false);
                break;
            case Tick:
                Start();
                poisoned.OnTick();
                decisions.OnTick();
                comparison.OnTick();
                break;
        }

        server.Diagnostics.StateMachine =
            server.Diagnostics.StateMachine with { FailedAt = reports.FailedAt, DivergedAt = comparison.Divergence?.FirstDifferent };
    }

    private sealed record Tick : IMonitorMessage;
}

internal sealed record ApplyFailed(ApplyFailedException Cause) : IMonitorMessage;

internal sealed record StateReplaced(Core.LogIndex Index, bool IsReinstalled) : IMonitorMessage;

internal sealed record ComparisonFailed(string What, Exception Cause) : IMonitorMessage;
