using Akka.Actor;

namespace AkkaRaft.Node;

/// <summary>Feeds inputs to the core one at a time and passes its effects to the handler.</summary>
internal sealed class ServerCore(
    ServerId id,
    IActorRef self,
    IScheduler scheduler,
    Func<ITimerScheduler> timers,
    ServerTimers raftTimers,
    Func<Term> recoveredTerm,
    FailureReporter failures,
    ServerDiagnostics diagnostics,
    IEffectHandler effects) : IServerPort
{
    private RaftServer? _server;
    private long _lastRequest;

    public ServerId Id => id;

    public FailureReporter Failures => failures;

    public IActorRef Self => self;

    public ServerDiagnostics Diagnostics => diagnostics;

    public TimeSpan Now => scheduler.HighResMonotonicClock;

    public Term CurrentTerm => _server?.CurrentTerm ?? recoveredTerm();

    public RaftRole Role => Server.Role;

    public TimeSpan RoleSince { get; private set; }

    public ServerId? Leader => Server.Leader;

    public ClusterConfiguration Configuration => Server.Configuration;

    public LogIndex LastLogIndex => Server.LastLogIndex;

    public LogIndex CommitIndex => Server.CommitIndex;

    public LogIndex LastApplied => Server.LastApplied;

    public long History => Server.History;

    public bool IsOpen => _server is not null;

    private RaftServer Server => _server ?? throw new InvalidOperationException("The server has not read its journal yet.");

    public void Open(RaftServer server) => _server = server;

    public ProtocolStatus Status() => Server.Status();

    public string? WhyNotFormWithout(IReadOnlyList<ServerId> absent) => Server.WhyNotFormWithout(absent);

    public ServerPicture Describe(DescribeServer asked) => ServerPicture.Of(Server, Now, asked.Entries);

    public RequestId NextRequest() => new(++_lastRequest);

    public void Step(RaftInput input)
    {
        IReadOnlyList<RaftEffect> todo;
        try
        {
            todo = Server.Step(input);
        }
        catch (InvariantViolationException cause)
        {
            failures.ReportFailure(cause.Message, cause);
            throw;
        }

        for (var i = 0; i < todo.Count; i++)
        {
            if (todo[i] is RoleChanged changed)
            {
                RoleSince = Now;
                diagnostics.RoleChanged(changed);
                raftTimers.OnRoleChanged();
            }

            effects.Interpret(todo[i]);
        }

        effects.EndStep();
    }

    public void SetTimer(SetTimer timer) => raftTimers.Set(timer.Timer, timer.After);

    public void OnTimer(TimerTick tick)
    {
        if (raftTimers.TakesCurrent(tick, CurrentTerm))
        {
            Step(new TimerElapsed(Now, tick.Timer));
        }
    }

    public void CancelRaftTimers() => raftTimers.CancelAll();

    public void StartTimer(object key, object message, TimeSpan after) => timers().StartSingleTimer(key, message, after);

    public void CancelTimer(object key) => timers().Cancel(key);
}

/// <summary>Gives the collaborators of the server's actor access to the core.</summary>
internal interface IServerPort
{
    IActorRef Self { get; }

    ServerDiagnostics Diagnostics { get; }

    /// <summary>Monotonic time.</summary>
    TimeSpan Now { get; }

    Term CurrentTerm { get; }

    RaftRole Role { get; }

    TimeSpan RoleSince { get; }

    ServerId? Leader { get; }

    ClusterConfiguration Configuration { get; }

    LogIndex LastLogIndex { get; }

    LogIndex CommitIndex { get; }

    LogIndex LastApplied { get; }

    /// <summary>Identifies the cluster's history; 0 if the server has none.</summary>
    long History { get; }

    ProtocolStatus Status();

    string? WhyNotFormWithout(IReadOnlyList<ServerId> absent);

    RequestId NextRequest();

    void Step(RaftInput input);

    void StartTimer(object key, object message, TimeSpan after);

    void CancelTimer(object key);
}

internal interface IEffectHandler
{
    void Interpret(RaftEffect effect);

    /// <summary>Called after the last effect of a step, to send batched messages.</summary>
    void EndStep();
}
