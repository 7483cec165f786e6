using System.Runtime.Serialization;
using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>The command is not in the log and never will be. It is safe to retry.</summary>
public sealed class ProposalRejectedException : RaftRequestException
{
    internal ProposalRejectedException(RejectionReason reason, string explanation, RequestDiagnostics diagnostics, Exception? cause = null)
        : base($"The proposal was rejected: {explanation}", diagnostics, cause) => Reason = reason;

    private ProposalRejectedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The reason for the last rejection.</summary>
    public RejectionReason Reason { get; }

    /// <summary>
    /// The server's own words, without the diagnostics; null if it gave none. If <c>Accepts</c> refused the command, this is
    /// the text that it passed to <see cref="Acceptance.No"/>.
    /// </summary>
    public string? Detail { get; internal init; }
}
