using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Node;

/// <summary>Feeds inputs to the core one at a time and passes its effects to the handler.</summary>
internal sealed class ServerCore
{
    private readonly IEffectHandler _actor;
    private readonly IScheduler _scheduler;
    private readonly ServerTimers _raftTimers;
    private RaftServer? _server;

    public ServerCore(IActorContext context, RaftSettings settings, IEffectHandler actor)
    {
        (Id, Self, _actor, _scheduler) = (settings.ServerId, context.Self, actor, settings.SchedulerOf(context.System));
        Log = new RaftServerLogger(context.GetLogger(), settings.ClusterId, Id);
        Diagnostics = new ServerDiagnostics(settings.ClusterId, Id, settings.Protocol.MaxWriteStall);
        Failures = new FailureReporter(context.Parent, this);
        _raftTimers = new ServerTimers(_scheduler, Self, new PauseWatch(Log, settings.Protocol.ElectionTimeoutMin / 2));
    }

    public ServerId Id { get; }

    public IActorRef Self { get; }

    public RaftServerLogger Log { get; }

    public ServerDiagnostics Diagnostics { get; }

    public FailureReporter Failures { get; }

    public TimeSpan Now => _scheduler.HighResMonotonicClock;

    public Term ReplayedTerm { private get; set; }

    public Term CurrentTerm => _server?.CurrentTerm ?? ReplayedTerm;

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

    public object Read(ReadCore request) => request.Read(Server);

    public void Step(RaftInput input)
    {
        IReadOnlyList<RaftEffect> todo;
        try
        {
            todo = Server.Step(input);
        }
        catch (InvariantViolationException cause)
        {
            Failures.ReportFailure(cause.Message, cause);
            throw;
        }

        for (var i = 0; i < todo.Count; i++)
        {
            if (todo[i] is RoleChanged changed)
            {
                RoleSince = Now;
                Diagnostics.RoleChanged(changed);
                _raftTimers.OnRoleChanged();
            }

            _actor.Interpret(todo[i]);
        }

        _actor.EndStep();
    }

    public void SetTimer(SetTimer timer) => _raftTimers.Set(timer.Timer, timer.After);

    public void OnTimer(TimerTick tick)
    {
        if (_raftTimers.TakesCurrent(tick, CurrentTerm))
        {
            Step(new TimerElapsed(Now, tick.Timer));
        }
    }

    public void CancelRaftTimers() => _raftTimers.CancelAll();

    public void StartTimer(object key, object message, TimeSpan after) => _actor.Timers.StartSingleTimer(key, message, after);

    public void CancelTimer(object key) => _actor.Timers.Cancel(key);
}

internal interface IEffectHandler : IWithTimers
{
    void Interpret(RaftEffect effect);

    /// <summary>Called after the last effect of a step, to send batched messages.</summary>
    void EndStep();
}
