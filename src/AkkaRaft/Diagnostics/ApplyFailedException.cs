using AkkaRaft.Core;

namespace AkkaRaft.Diagnostics;

/// <summary>The user's state machine threw while applying an entry.</summary>
internal sealed class ApplyFailedException(LogIndex index, string what, Exception cause) : Exception(null, cause)
{
    public string Error { get; } = $"{cause.GetType().Name}: {FailureText.Of(cause)} (applying {what})";

    public LogIndex Index => index;

    /// <summary>Whether the state is intact, so that the state machine can continue if the servers leave the entry out.</summary>
    public bool CanContinue { get; init; }

    public override string Message => $"the state machine failed at entry {index}: {Error}";
}
