using AkkaRaft.Core;

namespace AkkaRaft.Server;

/// <summary>A committed entry cannot be applied.</summary>
/// <param name="index">The entry.</param>
/// <param name="what">What it holds, such as the type of its command.</param>
/// <param name="cause">What the state machine or the serializer threw.</param>
internal sealed class ApplyFailedException(LogIndex index, string what, Exception cause) : Exception(null, cause)
{
    public string Error { get; } = $"{cause.GetType().Name}: {FailureWords.Of(cause)} (applying {what})";

    public LogIndex Index => index;

    public override string Message => $"the state machine failed at entry {index}: {Error}";
}
