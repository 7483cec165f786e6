using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Node;

/// <summary>Feeds inputs to the core one at a time and passes its effects to the actor.</summary>
internal sealed class ServerCore(IActorContext context, RaftSettings settings, RaftActor actor, LeadershipFeed feed)
{
    private readonly ServerTimers _timers = new(settings.SchedulerOf(context.System), context.Self, settings.Protocol);
    private readonly IActorRef _supervisor = context.Parent;
    private RaftServer? _server;
    private (Term Term, LogIndex? AnnounceAt)? _leadership;

    public ServerId Id { get; } = settings.ServerId;

    public IActorRef Self { get; } = context.Self;

    public RaftServerLogger Log { get; } = new(context.GetLogger(), settings.ClusterId, settings.ServerId);

    public ServerDiagnostics Diagnostics { get; } = new(settings.ClusterId, settings.ServerId, settings.Protocol.MaxWriteStall)
    {
        CertificateExpiry = settings.Certificates.Min(certificate => (DateTimeOffset?)certificate.NotAfter),
    };

    public ReportedProblems Problems { get; } = new();

    public TimeSpan Now => _timers.Now;

    public Term ReplayedTerm { private get; set; }

    public Term CurrentTerm => _server?.CurrentTerm ?? ReplayedTerm;

    public RaftRole Role => Protocol.Role;

    public TimeSpan RoleSince { get; private set; }

    public ServerId? Leader => Protocol.Leader;

    public ClusterConfiguration Configuration => Protocol.Configuration;

    public LogIndex LastLogIndex => Protocol.LastLogIndex;

    public LogIndex CommitIndex => Protocol.CommitIndex;

    public LogIndex LastApplied => Protocol.LastApplied;

    public long History => Protocol.History;

    public bool IsOpen => _server is not null;

    public RaftServer Protocol => _server ?? throw new InvalidOperationException("The server has not read its journal yet.");

    public void Open(RaftServer server) => _server = server;

    public void Step(RaftInput input)
    {
        IReadOnlyList<RaftEffect> effects;
        try
        {
            effects = Protocol.Step(input);
        }
        catch (InvariantViolationException cause)
        {
            ReportFailure(cause.Message, cause);
            throw;
        }

        for (var i = 0; i < effects.Count; i++)
        {
            actor.Interpret(effects[i]);
        }

        actor.EndStep();
    }

    public void OnRoleChanged(RoleChanged changed)
    {
        RoleSince = Now;
        Diagnostics.RoleChanged(changed);
        Log.RoleChanged(changed.Role, changed.Term, changed.Leader);
        _timers.OnRoleChanged();
        if (changed.Role != RaftRole.Leader || changed.Term != _leadership?.Term)
        {
            // The step that won the election has already appended the term's first entries.
            _leadership = changed.Role == RaftRole.Leader ? (changed.Term, LastLogIndex) : null;
            feed.Lost();
        }
    }

    /// <summary>Publishes LeadershipGained once the term's first entry is applied, which means that the state is up to date.</summary>
    public void AnnounceLeadershipIfReady()
    {
        if (_leadership is (var term, { } index) && LastApplied >= index)
        {
            _leadership = (term, null);
            feed.Gained(term);
        }
    }

    public void SetTimer(SetTimer timer) => _timers.Set(timer.Timer, timer.After);

    public void OnTimer(TimerTick tick)
    {
        if (_timers.Accept(tick, Log, CurrentTerm))
        {
            Step(new TimerElapsed(Now, tick.Timer));
        }
    }

    public void StartTimer(object key, object message, TimeSpan after) => actor.Timers.StartSingleTimer(key, message, after);

    public void CancelTimer(object key) => actor.Timers.Cancel(key);

    public void Stop()
    {
        _timers.CancelAll();
        feed.Lost();
        Diagnostics.Dispose();
    }

    /// <summary>Logs why the server stops, and tells the supervisor whether a restart can help.</summary>
    public void ReportFailure(string why, Exception cause, bool ofJournal = false)
    {
        Log.Stops(CurrentTerm, why, cause);
        var isFinal = cause is InvariantViolationException or DataDamagedException or SerializationException or RulesUnsupportedException;
        _supervisor.Tell(isFinal ? new ServerRefused(cause) : new ServerFailed(why, ofJournal));
    }

    public void Refuse(string key, string value, string expected) => Refuse(new RaftConfigurationException(key, value, expected));

    public void RefuseDamaged(string why, Exception? cause = null) => Refuse(new DataDamagedException(why, cause));

    public void Refuse(Exception refusal)
    {
        _supervisor.Tell(new ServerRefused(refusal));
        throw refusal;
    }
}

/// <summary>Runs the protocol's timers. Warns about heartbeats delayed by process pauses, which can look like network faults.</summary>
internal sealed class ServerTimers(IScheduler scheduler, IActorRef self, RaftOptions options)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<RaftTimer, (TimerTick Tick, ICancelable Scheduled)> _set = [];
    private TimeSpan _nextWarning;
    private TimeSpan _gcTime;
    private int _pauses;
    private (TimeSpan Length, TimeSpan GcTime) _longestPause;

    public TimeSpan Now => scheduler.HighResMonotonicClock;

    public void Set(RaftTimer timer, TimeSpan after)
    {
        _set.GetValueOrDefault(timer).Scheduled?.Cancel();
        var tick = new TimerTick(timer, Now + after);
        _set[timer] = (tick, scheduler.ScheduleTellOnceCancelable(after, self, tick, self));
    }

    /// <summary>Returns false if the timer was reset while this tick was in the mailbox.</summary>
    public bool Accept(TimerTick tick, RaftServerLogger log, Term term)
    {
        var isCurrent = ReferenceEquals(_set.GetValueOrDefault(tick.Timer).Tick, tick);
        if (isCurrent && tick.Timer == RaftTimer.Heartbeat)
        {
            var (delay, gcTime) = (Now - tick.Due, GC.GetTotalPauseDuration());
            if (delay > options.ElectionTimeoutMin / 2)
            {
                _pauses++;
                _longestPause = delay > _longestPause.Length ? (delay, gcTime - _gcTime) : _longestPause;
            }

            _gcTime = gcTime;
            if (_pauses > 0 && Now >= _nextWarning)
            {
                log.HeartbeatsLate(term, _pauses, _longestPause.Length, _longestPause.GcTime);
                (_nextWarning, _pauses, _longestPause) = (Now + WarningInterval, 0, default);
            }
        }

        return isCurrent;
    }

    public void OnRoleChanged() => _gcTime = GC.GetTotalPauseDuration();

    public void CancelAll() => _set.Values.ToList().ForEach(timer => timer.Scheduled.Cancel());
}
