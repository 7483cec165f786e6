using System.Runtime.Serialization;

namespace AkkaRaft.Core;

/// <summary>A server's state violates the protocol. The server must stop.</summary>
public sealed class InvariantViolationException : Exception
{
    /// <summary>Creates the exception with the facts.</summary>
    public InvariantViolationException(string message)
        : base(message)
    {
    }

#pragma warning disable SYSLIB0051 // Akka.Remote still serializes exceptions in this way.
    private InvariantViolationException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }
#pragma warning restore SYSLIB0051
}
