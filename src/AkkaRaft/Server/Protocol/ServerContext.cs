using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;

namespace AkkaRaft.Server;

/// <summary>
/// What the parts of a server share: a view of the protocol's state, the clock, the timers, the logger and the line to the supervisor. The
/// parts only read the protocol. To change it, they give the actor an input.
/// </summary>
internal sealed class ServerContext(IActorContext context, ServerId id, ITimerScheduler timers)
{
    private readonly IActorRef _supervisor = context.Parent;
    private readonly ITimeProvider _systemClock = context.System.Scheduler;
    private ProtocolView? _protocol;

    public ServerId Id { get; } = id;

    public IActorRef Self { get; } = context.Self;

    public required IScheduler Scheduler { get; init; }

    public TimeSpan Now => Scheduler.HighResMonotonicClock;

    /// <summary>The server's own clock, in UTC.</summary>
    public DateTime UtcNow => _systemClock.Now.UtcDateTime;

    public required RaftServerLogger Logger { get; init; }

    /// <summary>Null unless the log level is Debug.</summary>
    public required DecisionLog? Decisions { get; init; }

    public required ServerDiagnostics Diagnostics { get; init; }

    public required OperatorCommands Commands { get; init; }

    public ReportedProblems Problems { get; } = new();

    /// <summary>Whether the replay has ended, so that <see cref="Protocol"/> exists.</summary>
    public bool IsOpen => _protocol is not null;

    public ProtocolView Protocol => _protocol ?? throw new InvalidOperationException("The server has not read its journal yet.");

    /// <summary>The term for log lines during the replay.</summary>
    public Term ReplayedTerm { private get; set; }

    /// <summary>The term for log lines and answers. Unlike the protocol's, it exists during the replay.</summary>
    public Term CurrentTerm => _protocol?.CurrentTerm ?? ReplayedTerm;

    public TimeSpan RoleSince { get; private set; }

    /// <summary>Why the state machine has halted, as clients see it; null if it has not.</summary>
    public StateMachineFailure? Failure => Protocol.Halt is { } halt ? StateMachineFailure.Of(halt, Commands) : null;

    /// <summary>The last entry in the latest snapshot, or 0.</summary>
    public LogIndex SnapshotIndex => Protocol.Snapshot?.LastIncludedIndex ?? LogIndex.Zero;

    public void Open(ProtocolView protocol) => _protocol = protocol;

    public void OnRoleChanged(RoleChanged changed)
    {
        RoleSince = Now;
        Diagnostics.RoleChanged(changed);
        Decisions?.WriteHeldCommit();
        Logger.RoleChanged(changed.Role, changed.Term, changed.Leader);
    }

    /// <summary>Call this after each step. A region's group that has fallen asleep may take no further one.</summary>
    public void LogHeldCommit()
    {
        if (Decisions is not null && Protocol.IsAsleep)
        {
            Decisions.WriteHeldCommit();
        }

        Decisions?.WriteHeldCommitIfDue();
    }

    /// <summary>Sends the server a message later. It replaces a timer with the same key.</summary>
    public void StartTimer(object key, object message, TimeSpan after) => timers.StartSingleTimer(key, message, after);

    public void CancelTimer(object key) => timers.Cancel(key);

    /// <summary>Logs why the server stops, and tells the supervisor whether a restart can help.</summary>
    public void ReportFailure(string why, Exception cause, bool ofJournal = false)
    {
        Logger.Stops(CurrentTerm, why, cause);
        var isFinal = cause is InvariantViolationException or DataDamagedException or FileGoneException or SerializationException
            or UnsupportedVersionException or RaftConfigurationException;
        _supervisor.Tell(isFinal ? new ServerRefused(cause) : new ServerFailed(why, ofJournal, cause is StorageEngineException));
    }

    public void Refuse(string key, string value, string expected) => Refuse(new RaftConfigurationException(key, value, expected));

    public void RefuseDamaged(string why, Exception? cause = null) => Refuse(new DataDamagedException(why, cause));

    /// <summary>Stops the server by throwing. Only an operator or a repair of its data starts it again.</summary>
    public void Refuse(Exception refusal)
    {
        _supervisor.Tell(new ServerRefused(refusal));
        throw refusal;
    }
}

/// <summary>A restart would not help the server: its settings or its data are wrong, or an invariant is violated.</summary>
internal sealed record ServerRefused(Exception Cause);

/// <summary>The server failed and can be restarted.</summary>
internal sealed record ServerFailed(string Why, bool OfJournal, bool OfEngine = false);

/// <summary>Runs a function on the protocol between two inputs, and replies with its result.</summary>
internal sealed record ReadCore(Func<ProtocolView, object> Read) : INoSerializationVerificationNeeded;
