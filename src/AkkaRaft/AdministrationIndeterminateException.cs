using System.Runtime.Serialization;
using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>The administrative change may or may not take effect. Check the status.</summary>
public sealed class AdministrationIndeterminateException : RaftRequestException
{
    internal AdministrationIndeterminateException(IndeterminateReason reason, string explanation, RequestDiagnostics diagnostics)
        : base($"It is not known whether the change took effect: {explanation}", diagnostics) => Reason = reason;

    private AdministrationIndeterminateException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>Why the outcome is unknown.</summary>
    public IndeterminateReason Reason { get; }
}
