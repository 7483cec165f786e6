using AkkaRaft.Core;

namespace AkkaRaft.Messages;

/// <summary>
/// A serialized <see cref="Raft.Request"/>. <c>Refusal</c> is set if the command or query is too large or not serializable.
/// </summary>
internal sealed record AskMessage(string ClusterId, ClientRequest Request, RequestFailure? Refusal) : IRaftWireMessage
{
    /// <summary>Tells the serializer of the result which type the caller expects; empty for most requests.</summary>
    public string ResultKind { get; init; } = "";

    public long? CorrelationId { get; init; }
}
