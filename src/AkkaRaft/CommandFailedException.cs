using System.Runtime.Serialization;
using AkkaRaft.Diagnostics;

namespace AkkaRaft;

/// <summary>
/// The state machine threw an exception on the leader, which skipped the command. It has changed nothing, started no timer and
/// published no event. Sending it again is safe, but will probably fail again.
/// </summary>
public sealed class CommandFailedException : RaftRequestException
{
    private const string Separator = ": ";

    internal CommandFailedException(string error, RequestDiagnostics diagnostics)
        : base($"The command failed and had no effect: {error}", diagnostics)
    {
        var parts = error.Split(Separator, 2);
        ExceptionType = parts[0];
        ExceptionMessage = parts is [_, var message] ? message : "";
    }

    private CommandFailedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The full name of the exception's type, such as <c>System.OverflowException</c>.</summary>
    public string ExceptionType { get; } = "";

    /// <summary>The exception's message, shortened to 2,000 characters. The servers' logs have the stack trace.</summary>
    public string ExceptionMessage { get; } = "";

    /// <summary>Returns the text in which the log and the wire carry an exception.</summary>
    internal static string ErrorOf(Exception cause)
    {
        // A static field, such as a table, may have failed. The exception that .NET wraps around that one does not say why.
        cause = cause is TypeInitializationException { InnerException: { } inner } ? inner : cause;
        return FailureText.Shortened($"{cause.GetType().FullName}") + Separator + FailureText.MessageOf(cause);
    }
}
