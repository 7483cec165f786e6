using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>The server cannot run because its code does not support the active version of the state machine.</summary>
public sealed class UnsupportedVersionException : RaftException
{
    internal UnsupportedVersionException(int active, int latest)
        : base($"The cluster uses version {active} of the state machine, but this program supports only up to version {latest}."
            + $" Deploy a program that supports version {active}.") => RequiredVersion = active;

    private UnsupportedVersionException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The lowest version of the state machine that the server needs in order to run.</summary>
    public int RequiredVersion { get; }
}
