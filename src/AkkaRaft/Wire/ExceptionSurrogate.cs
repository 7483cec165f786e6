using Akka.Actor;
using Akka.Util;

namespace AkkaRaft.Wire;

/// <summary>
/// Stands for a <see cref="RaftException"/> outside of a <c>Status.Failure</c>. Hyperion would drop its fields, and Akka's JSON serializer
/// cannot read any exception.
/// </summary>
internal sealed record ExceptionSurrogate(string TypeName, string Message, RaftException? Cause, string Properties) : ISurrogate
{
    public const string PropertiesName = "RaftProperties";

    public ISurrogated FromSurrogate(ActorSystem system)
    {
        // No constructor has run yet, and only that of Exception can set the message and the cause.
        var exception = StoredProperties.Read<RaftException>(TypeName, Properties);
        typeof(Exception).GetConstructor([typeof(string), typeof(Exception)])!.Invoke(exception, [Message, Cause]);
        return exception;
    }
}
