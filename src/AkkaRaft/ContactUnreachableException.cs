using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>A server did not answer a status request.</summary>
public sealed class ContactUnreachableException : RaftRequestException
{
    internal ContactUnreachableException(string message, RequestDiagnostics diagnostics)
        : base(message, diagnostics)
    {
    }

    private ContactUnreachableException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }
}
