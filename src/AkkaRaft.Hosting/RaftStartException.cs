namespace AkkaRaft.Hosting;

/// <summary>
/// Thrown at startup if a Raft setting is invalid or the journal is unusable. <see cref="Exception.Message"/> says why, and
/// <see cref="Exception.InnerException"/> is the cause.
/// </summary>
public sealed class RaftStartException : Exception
{
    private readonly bool _isLogged;

    internal RaftStartException(string message, Exception cause, bool isLogged)
        : base(message, cause) => _isLogged = isLogged;

    /// <summary>
    /// Omits the stack trace if the reason has already been logged. Akka.Hosting, the host and the runtime print this exception four
    /// times in total, and four stack traces would bury the reason.
    /// </summary>
    public override string ToString() => _isLogged ? $"{GetType()}: see \"Raft cannot start\" in the log." : base.ToString();
}
