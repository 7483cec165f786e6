namespace AkkaRaft.Transport;

/// <summary>Why a caller was turned away: the values of the attribute <c>raft.access.reason</c>.</summary>
internal enum RefusalKind
{
    /// <summary>The request has no token.</summary>
    NoLogin,

    /// <summary>The token is unknown, has expired, or was ended by a new password.</summary>
    InvalidToken,

    WrongPassword,

    /// <summary>The user lacks the permission.</summary>
    Denied,

    /// <summary>The TLS handshake has failed, or the connection's certificate is no longer trusted.</summary>
    Certificate,

    /// <summary>The caller has a client's certificate, and the request needs a member's.</summary>
    Role,

    /// <summary>The listener does not serve such a caller at all.</summary>
    Closed,

    /// <summary>The caller has too many connections or calls, or has taken too long to log in.</summary>
    Limit,
}
