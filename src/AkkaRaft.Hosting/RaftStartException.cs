using System.Runtime.Serialization;

namespace AkkaRaft.Hosting;

/// <summary>
/// The host cannot start: a setting is invalid, or the port, a certificate or the journal is unusable. <see cref="Exception.Message"/> says
/// why, and <see cref="Exception.InnerException"/> is the cause. If nothing catches this exception, the process exits with 1.
/// </summary>
public sealed class RaftStartException : RaftException
{
    internal RaftStartException(string message, Exception cause, bool isLogged)
        : base(message, cause)
    {
        IsLogged = isLogged;
        FailedStart.ExitIfUnhandled();
    }

    private RaftStartException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    internal bool IsLogged { get; }

    /// <summary>
    /// Returns the exception as text, without the stack trace if the reason has already been logged. Akka.Hosting, the host and the runtime
    /// print this exception four times in total, and four stack traces would bury the reason.
    /// </summary>
    public override string ToString() => IsLogged ? $"{GetType()}: see \"Raft cannot start\" in the log." : base.ToString();
}
