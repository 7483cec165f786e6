using Akka.Event;

namespace AkkaRaft.Messages;

/// <summary>A part of a serialized message between the nodes of two members. A part without data only asks for a receipt.</summary>
/// <param name="Position">A count of the bytes that the sender has sent so far, which the <see cref="PartReceipt"/> echoes.</param>
internal sealed record MessagePart(long Position) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>Where the data begins in its message.</summary>
    public int Offset { get; init; }

    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>Null unless this is the last part of its message.</summary>
    public PartLabel? Label { get; init; }
}

/// <summary>How to read a message that has come in parts, and whom to give it to.</summary>
/// <param name="SerializerId">The serializer that has written it.</param>
/// <param name="Manifest">That serializer's manifest.</param>
/// <param name="Recipient">The path of its recipient.</param>
/// <param name="IsSelection">Whether it was sent to a selection.</param>
/// <param name="Sender">The path of its sender, or empty.</param>
internal sealed record PartLabel(int SerializerId, string Manifest, string Recipient, bool IsSelection, string Sender);

/// <summary>Everything up to this position has arrived, or is lost.</summary>
internal sealed record PartReceipt(long Position) : IRaftWireMessage, IDeadLetterSuppression;
