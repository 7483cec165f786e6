namespace AkkaRaft.Core;

/// <summary>A request that was either rejected or has an unknown outcome.</summary>
/// <param name="Term">The responding server's term.</param>
/// <param name="Leader">The leader according to that server, or null.</param>
public abstract record RequestFailure(Term Term, ServerId? Leader)
{
    /// <summary>Further details, or null.</summary>
    public string? Detail { get; init; }
}

/// <summary>The request was not appended to any log and never will be. It is safe to retry.</summary>
public sealed record Rejection(Term Term, ServerId? Leader, RejectionReason Reason) : RequestFailure(Term, Leader)
{
    /// <summary>The cause and the remedy: the text after "The proposal was rejected: ". The receiver adds it.</summary>
    internal string Explanation { get; init; } = "";

    /// <summary>A rejection without a term or a leader.</summary>
    internal static Rejection Of(RejectionReason reason, string? detail = null) => new(Term.Zero, null, reason) { Detail = detail };
}

/// <summary>The command was appended to a log and may or may not be committed.</summary>
public sealed record UnknownOutcome(Term Term, ServerId? Leader, IndeterminateReason Reason) : RequestFailure(Term, Leader);

/// <summary>Why a request was rejected.</summary>
public enum RejectionReason
{
    /// <summary>The server has no leader. An election may be in progress.</summary>
    NoLeaderKnown,

    /// <summary>Another server is the leader.</summary>
    NotLeader,

    /// <summary>Requests arrive faster than they can be served, so this one could not start in time, or found no room.</summary>
    Overloaded,

    /// <summary>The command is larger than the limit.</summary>
    TooLarge,

    /// <summary>The command cannot be deserialized.</summary>
    Unreadable,

    /// <summary>The server does not belong to the cluster.</summary>
    NotAMember,

    /// <summary>The server is about to stop.</summary>
    ShuttingDown,

    /// <summary>The leader has not committed an entry in its term yet, or too few members vote after a restore. Try again.</summary>
    LeaderNotReady,

    /// <summary>A membership change, leadership transfer, entry skip or version activation is already in progress.</summary>
    ChangeInProgress,

    /// <summary>The membership change is invalid, or the new member cannot be admitted. The detail says why.</summary>
    InvalidChange,

    /// <summary>The leadership transfer timed out or has no suitable target. The detail says why.</summary>
    TransferFailed,

    /// <summary>The leader's disk is full. Reads still work.</summary>
    DiskFull,

    /// <summary>The server has not applied the entries that the read must see. Retry, or use another server.</summary>
    NotCaughtUp,

    /// <summary>The session has expired or was closed; the command was not applied by this request.</summary>
    SessionExpired,

    /// <summary>
    /// The client and the server have different cluster ids, or the client's cluster was replaced by one without its data: an empty one, or
    /// a backup of another.
    /// </summary>
    WrongCluster,

    /// <summary>The leader cannot reach the new member, which may still be starting. Nothing was changed.</summary>
    MemberUnresponsive,

    /// <summary>The state machine cannot apply the command, so it was not appended. The detail says why.</summary>
    InvalidCommand,

    /// <summary>The state machine has halted at an earlier entry, and cannot apply commands or answer queries.</summary>
    StateMachineHalted,

    /// <summary>The server is unhealthy; the detail says why. Use another server.</summary>
    Unhealthy,

    /// <summary>The server belongs to another history than the client: its cluster was restored, recovered or formed again.</summary>
    OtherHistory,

    /// <summary>The state machine threw an exception, and the servers skipped the command. The detail has its type and message.</summary>
    CommandFailed,

    /// <summary>An event handler is too far behind. The detail names it.</summary>
    EventBacklog,

    /// <summary>The command needs a version of the state machine that is not active yet. It can succeed after the deployment.</summary>
    VersionNotActive,
}

/// <summary>Why the outcome of a command is unknown.</summary>
public enum IndeterminateReason
{
    /// <summary>The leader lost its leadership between appending and committing.</summary>
    LeadershipLost,

    /// <summary>No reply arrived in time.</summary>
    TimedOut,

    /// <summary>The session expired between two attempts. Reported by the client.</summary>
    SessionExpired,

    /// <summary>The state machine halted at or before this command. The command is applied later unless an operator skips it.</summary>
    StateMachineHalted,
}
