using System.Runtime.Serialization;
using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>The administrative change was rejected and had no effect.</summary>
public sealed class AdministrationRejectedException : RaftRequestException
{
    internal AdministrationRejectedException(RejectionReason reason, string explanation, RequestDiagnostics diagnostics)
        : base($"The change was rejected: {explanation}", diagnostics) => Reason = reason;

    private AdministrationRejectedException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The reason for the last rejection.</summary>
    public RejectionReason Reason { get; }

    /// <summary>Details from the server, such as what is wrong with the change; null if there are none.</summary>
    public string? Detail { get; internal init; }
}
