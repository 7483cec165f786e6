using System.Runtime.Serialization;
using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>The command may or may not be committed, now or later.</summary>
public sealed class ProposalIndeterminateException : RaftRequestException
{
    internal ProposalIndeterminateException(IndeterminateReason reason, string explanation, RequestDiagnostics diagnostics)
        : base($"It is not known whether the proposal is committed: {explanation}", diagnostics) => Reason = reason;

    private ProposalIndeterminateException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>Why the outcome is unknown.</summary>
    public IndeterminateReason Reason { get; }
}
