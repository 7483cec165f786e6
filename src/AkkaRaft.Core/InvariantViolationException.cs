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

#pragma warning disable SYSLIB0051, CS0672 // Akka.Remote still serializes exceptions in this way.
    private InvariantViolationException(SerializationInfo info, StreamingContext context)
        : base(info, context) => IsLostWrite = info.GetInt32(nameof(IsLostWrite)) == 1;

    /// <summary>Whether the leader may lack committed entries of this server. A restart could then overwrite their only copy.</summary>
    public bool IsLostWrite { get; init; }

    /// <inheritdoc />
    public override void GetObjectData(SerializationInfo info, StreamingContext context)
    {
        base.GetObjectData(info, context);
        info.AddValue(nameof(IsLostWrite), IsLostWrite ? 1 : 0);
    }
#pragma warning restore SYSLIB0051, CS0672
}
