using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>The server cannot run because its code does not support the active version of the state machine's rules.</summary>
public sealed class RulesUnsupportedException : RaftException
{
    internal RulesUnsupportedException(int active, int latest)
        : base($"The cluster uses version {active} of the state machine's rules, but this program supports only up to version {latest}."
            + $" Deploy a program that supports version {active}.") => RequiredRules = active;

    private RulesUnsupportedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The lowest version of the state machine that the server needs in order to run.</summary>
    public int RequiredRules { get; }
}
