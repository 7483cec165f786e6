using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>The command is not in the log and never will be. It is safe to retry.</summary>
public sealed class ProposalRejectedException : RaftRequestException
{
    internal ProposalRejectedException(RejectionReason reason, string explanation, RequestFacts facts, Exception? cause = null)
        : base($"The proposal was rejected: {explanation}", facts, cause) => Reason = reason;

    /// <summary>The reason for the last rejection.</summary>
    public RejectionReason Reason { get; }
}
