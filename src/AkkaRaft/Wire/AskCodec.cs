using System.Runtime.Serialization;
using System.Text;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>
/// Converts between the messages of <see cref="Raft"/> and those of the client protocol. Serialization failures are reported in the message
/// instead of thrown, because Akka.Remote would only log an exception and the sender would get no reply.
/// </summary>
internal sealed class AskCodec(PayloadCodec payloads, int maxCommandBytes, int maxAnswerBytes)
{
    public AskMessage Encode(Raft.Request request)
    {
        if (request is Raft.Status status)
        {
            return new AskMessage(request.ClusterId, new GetStatus(status.WithDigest), null) { CorrelationId = request.CorrelationId };
        }

        try
        {
            var content = request is Raft.Query query ? query.Payload : ((Raft.Propose)request).Command;
            var command = payloads.Encode(OpenEnvelope(content ?? throw new SerializationException("a command or query cannot be null")));
            if (WhyTooLarge(command) is { } refusal)
            {
                return MessageOf(request, null, refusal);
            }

            return MessageOf(request, command, null) with { ResultKind = IResultSelector.KindOf(content) };
        }
        catch (SerializationException cause)
        {
            return MessageOf(request, null, Rejection.Of(RejectionReason.Unreadable, cause.Message));
        }
    }

    public Rejection? WhyRefused(AskMessage message, string clusterId)
    {
        if (message.ClusterId.Length > 0 && message.ClusterId != clusterId)
        {
            return Rejection.Of(
                RejectionReason.WrongCluster, $"its cluster is '{clusterId}', but the request is for '{message.ClusterId}'");
        }

        if (message.ResultKind.Length > IResultSelector.MaxLength)
        {
            return Rejection.Of(RejectionReason.Unreadable, $"its result kind is longer than {IResultSelector.MaxLength} characters");
        }

        return WhyTooLarge((message.Request as QueryRequest)?.Query ?? (message.Request as ProposeRequest)?.Entry as Command);
    }

    public Answer AnswerOf(LogIndex index, object? result, string? noResult = null) => (result, noResult) switch
    {
        (_, { } why) => new NoResultAnswer(0, index, why),
        (Payload payload, _) => new ResultAnswer(0, index, payload),
        _ => payloads.AnswerOf(index, result, request: null, maxAnswerBytes),
    };

    /// <summary>Converts an answer to a reply. Pass <c>decode: false</c> for a remote caller, which decodes the result itself.</summary>
    public Raft.Reply ReplyOf(Answer answer, bool isQuery, RequestDiagnostics diagnostics, bool decode = true)
    {
        if (answer is NoResultAnswer(_, var at, var why, var timedOut))
        {
            return isQuery
                ? new Raft.QueryFailed(null, $"The query failed: {why} ({diagnostics}).", diagnostics)
                {
                    TimedOut = timedOut,
                    IsFinal = !timedOut,
                }
                : new Raft.Committed(at, null) { NoResultReason = why };
        }

        var (_, index, payload, _) = answer as ResultAnswer ?? throw new SerializationException("A reply has no result.");
        try
        {
            var result = decode && payload is not null ? payloads.Decode(payload) : payload;
            if (result is RefusedResult refused)
            {
                return ReplyOf(refused, isQuery, diagnostics);
            }

            return isQuery ? new Raft.Answered(index, result) : new Raft.Committed(index, result);
        }
        catch (SerializationException cause)
        {
            return ReplyOf(new NoResultAnswer(0, index, $"its result cannot be read: {cause.Message}"), isQuery, diagnostics);
        }
    }

    /// <summary>
    /// Turns a <c>ShardingEnvelope</c> into a message for an entity, and returns anything else as it is. The sender then needs neither
    /// Sharding's serializer nor Akka's JSON. This package does not depend on Sharding, so it knows the envelope only by name.
    /// </summary>
    private static object OpenEnvelope(object content)
    {
        var type = content.GetType();
        if (type.FullName != "Akka.Cluster.Sharding.ShardingEnvelope")
        {
            return content;
        }

        var id = type.GetProperty("EntityId")!.GetValue(content) as string;
        if (string.IsNullOrEmpty(id) || !StoredText.IsValid(id) || Encoding.UTF8.GetByteCount(id) > EntityPayload.MaxIdBytes)
        {
            throw new SerializationException($"an entity's id must be valid Unicode, with 1 to {EntityPayload.MaxIdBytes} bytes in UTF-8");
        }

        var message = type.GetProperty("Message")!.GetValue(content);
        return new EntityMessage(id, message ?? throw new SerializationException("an envelope's message cannot be null"));
    }

    private static Raft.Reply ReplyOf(RefusedResult refused, bool isQuery, RequestDiagnostics diagnostics)
    {
        const RejectionReason reason = RejectionReason.InvalidCommand;
        return isQuery
            ? new Raft.QueryFailed(reason, refused.Cause.Message, diagnostics) { IsFinal = true, Cause = refused.Cause }
            : new Raft.Rejected(reason, refused.Cause.Message, diagnostics) { Cause = refused.Cause };
    }

    private AskMessage MessageOf(Raft.Request asked, Command? command, Rejection? refusal)
    {
        ClientRequest request = asked is Raft.Query query
            ? new QueryRequest(command, query.Consistency)
            : new ProposeRequest(command ?? (EntryPayload)NoOp.Instance);
        return new AskMessage(asked.ClusterId, request with { MaxAnswerBytes = maxAnswerBytes }, refusal)
        {
            CorrelationId = asked.CorrelationId,
        };
    }

    private Rejection? WhyTooLarge(Command? command) => command?.Data.Length > maxCommandBytes
        ? Rejection.Of(RejectionReason.TooLarge, $"it has {command.Data.Length} bytes, but akka-raft.max-command-size is {maxCommandBytes}")
        : null;
}
