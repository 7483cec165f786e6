namespace AkkaRaft.Messages;

/// <summary>A command of a state machine that has users. Its client needs the token too, because opening a session is a write.</summary>
internal interface IUserRequest
{
    Secret Token { get; }

    /// <summary>
    /// Whether the command is a login. A login cannot have a session, because it has no token yet. It needs none: applying it twice does no
    /// harm.
    /// </summary>
    bool IsLogin { get; }

    /// <inheritdoc cref="ClientRequest.IsUrgent" />
    bool IsUrgent => false;

    /// <summary>A hash of the caller, if one client acts for many. Each gets an equal share under overload.</summary>
    int Flow => 0;

    /// <summary>How long that caller waits, or null for the client's timeout.</summary>
    TimeSpan? Timeout => null;
}
