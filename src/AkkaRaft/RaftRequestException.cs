using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>The base class for request failures.</summary>
public abstract class RaftRequestException : RaftException
{
    private protected RaftRequestException(string message, RequestDiagnostics diagnostics, Exception? cause = null)
        : base($"{message} ({diagnostics}).", cause) => Diagnostics = diagnostics;

    private protected RaftRequestException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>What is known about the cluster.</summary>
    public RequestDiagnostics Diagnostics { get; } = RequestDiagnostics.None;
}
