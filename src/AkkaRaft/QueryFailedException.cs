using System.Runtime.Serialization;
using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>The query failed. It is safe to retry.</summary>
public sealed class QueryFailedException : RaftRequestException
{
    internal QueryFailedException(
        string explanation, RequestDiagnostics diagnostics, RejectionReason? reason = null, Exception? cause = null)
        : base($"The query failed: {explanation}", diagnostics, cause) => Reason = reason;

    private QueryFailedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The reason for the last rejection; null if no server rejected the query.</summary>
    public RejectionReason? Reason { get; }

    /// <summary>Whether a blocking query timed out. Send it again to keep waiting.</summary>
    public bool TimedOut { get; internal init; }

    /// <summary>
    /// Whether a retry would fail too: the state machine cannot answer, the result cannot be delivered, or the cluster was replaced by one
    /// without the client's data.
    /// </summary>
    public bool IsFinal { get; internal init; }
}
