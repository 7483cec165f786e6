using System.Runtime.Serialization;

namespace AkkaRaft.Requests;

internal sealed class PublicRequestEncoder(PayloadCodec codec, int maxCommandBytes, int maxAnswerBytes)
{
    public PublicRequest Encode(Raft.Request request) => request switch
    {
        Raft.Propose propose => Encode(PublicRequestKind.Propose, request.ClusterId, propose.Command),
        Raft.Query query => Encode(PublicRequestKind.Query, request.ClusterId, query.Question) with { Consistency = query.Consistency },
        Raft.Status status => new PublicRequest(PublicRequestKind.Status, request.ClusterId, Payload.None)
        {
            WithDigest = status.WithDigest,
        },
        _ => throw new SerializationException($"{request.GetType()} has no schema."),
    };

    private PublicRequest Encode(PublicRequestKind kind, string clusterId, object? content)
    {
        var request = new PublicRequest(kind, clusterId, Payload.None) { MaxAnswerBytes = maxAnswerBytes };
        if (content is null)
        {
            return request with { Refusal = new PublicRefusal(RejectionReason.Unreadable, "a command or query cannot be null") };
        }

        try
        {
            var payload = codec.Encode(content);
            return payload.Data.Length <= maxCommandBytes
                ? request with { Payload = payload }
                : request with { Refusal = TooLarge(payload.Data.Length, maxCommandBytes) };
        }
        catch (SerializationException cause)
        {
            return request with { Refusal = new PublicRefusal(RejectionReason.Unreadable, cause.Message) };
        }
    }

    public static PublicRefusal TooLarge(int bytes, int maxBytes) =>
        new(RejectionReason.TooLarge, $"it has {bytes} bytes, and akka-raft.max-command-size is {maxBytes}");
}

internal enum PublicRequestKind
{
    Propose,
    Query,
    Status,
}

/// <summary>
/// The wire form of a <see cref="Raft.Request"/>. The payload stays serialized, so the server can reject it if unreadable.
/// </summary>
internal sealed record PublicRequest(PublicRequestKind Kind, string ClusterId, Payload Payload) : IRaftWireMessage
{
    /// <summary>Why the payload is missing. Akka.Remote would only log an exception, and the sender would get no reply.</summary>
    public PublicRefusal? Refusal { get; init; }

    /// <summary>0 if unspecified.</summary>
    public int MaxAnswerBytes { get; init; }

    public Consistency Consistency { get; init; }

    public bool WithDigest { get; init; }
}

internal sealed record PublicRefusal(RejectionReason Reason, string Detail);
