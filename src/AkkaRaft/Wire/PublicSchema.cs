using System.Runtime.Serialization;
using Google.Protobuf;

namespace AkkaRaft.Wire;

internal sealed class PublicSchema(PublicRequestEncoder encoder, PayloadCodec codec, int maxAnswerBytes)
{
    public IMessage Write(Raft.Committed reply) => WriteResult(reply.Index, reply.Result, reply.NoResult);

    public IMessage Write(Raft.Answered reply) => WriteResult(reply.Index, reply.Result, noResult: null);

    public static IMessage Write(Raft.Rejected reply) => Write((int)reply.Reason, reply.Message, reply.Facts, reply.LeaderAddress);

    public static IMessage Write(Raft.Indeterminate reply) => Write((int)reply.Reason, reply.Message, reply.Facts, reply.LeaderAddress);

    public static IMessage Write(Raft.StatusReply reply) => StatusSchema.Write(new StatusAnswer(0, reply.Status));

    public static Raft.StatusReply ReadStatus(Proto.StatusAnswer answer) => new(StatusSchema.Read(answer).Status);

    public IMessage WriteRequest(object message)
    {
        var request = message as PublicRequest ?? encoder.Encode((Raft.Request)message);
        var result = new Proto.PublicRequest
        {
            ClusterId = request.ClusterId,
            MaxAnswerSize = request.MaxAnswerBytes,
            Consistency = RequestSchema.Write(request.Consistency),
            WithDigest = request.WithDigest,
        };
        if (request.Refusal is { } refusal)
        {
            result.Refusal = new Proto.PublicRefusal { Reason = (int)refusal.Reason, Detail = refusal.Detail };
        }
        else if (request.Kind != PublicRequestKind.Status)
        {
            result.Payload = CommonSchema.Write(request.Payload);
        }

        return result;
    }

    public static PublicRequest Read(PublicRequestKind kind, Proto.PublicRequest request)
    {
        var refusal = request.Refusal is { } refused ? new PublicRefusal((RejectionReason)refused.Reason, refused.Detail) : null;
        var hasPayload = kind != PublicRequestKind.Status && refusal is null;
        var payload = hasPayload ? CommonSchema.Read(Checked.Present(request.Payload)) : Payload.None;
        return new PublicRequest(kind, request.ClusterId, payload)
        {
            Refusal = refusal,
            MaxAnswerBytes = Math.Max(0, request.MaxAnswerSize),
            Consistency = RequestSchema.Read(request.Consistency),
            WithDigest = request.WithDigest,
        };
    }

    private Proto.PublicResult WriteResult(LogIndex index, object? value, string? noResult)
    {
        var result = new Proto.PublicResult { Index = index.Value };
        var payload = value is null ? null : Encode(value, ref noResult);
        if (noResult is not null)
        {
            result.NoResult = noResult;
        }
        else if (payload is not null)
        {
            result.Payload = CommonSchema.Write(payload);
        }

        return result;
    }

    /// <summary>Reports a failure in the reply, because an exception would make Akka.Remote drop it.</summary>
    private Payload? Encode(object value, ref string? noResult)
    {
        try
        {
            var payload = value as Payload ?? codec.EncodeResult(value, request: null);
            noResult = payload.SizeBytes <= maxAnswerBytes
                ? noResult
                : $"the result has {payload.SizeBytes} bytes, but only {maxAnswerBytes} fit into a frame";
            return payload;
        }
        catch (SerializationException cause)
        {
            noResult = cause.Message;
            return null;
        }
    }

    public Raft.Committed ReadCommitted(Proto.PublicResult result)
    {
        var (value, noResult) = ReadResult(result);
        return new Raft.Committed(Checked.Index(result.Index), value) { NoResult = noResult };
    }

    public Raft.Reply ReadAnswered(Proto.PublicResult result)
    {
        var (value, noResult) = ReadResult(result);
        return noResult is null
            ? new Raft.Answered(Checked.Index(result.Index), value)
            : new Raft.QueryFailed(
                null, $"The query failed: {noResult}.", new RequestFacts(null, Term.Zero, null, [], TimeSpan.Zero)) { IsFinal = true };
    }

    /// <summary>Reports a failure in the reply, because an exception would make Akka.Remote drop it.</summary>
    private (object? Value, string? NoResult) ReadResult(Proto.PublicResult result)
    {
        if (result.HasNoResult)
        {
            return (null, result.NoResult);
        }

        try
        {
            return (result.Payload is { } payload ? codec.Decode(CommonSchema.Read(payload)) : null, null);
        }
        catch (SerializationException cause)
        {
            return (null, $"its result cannot be read here: {cause.Message}");
        }
    }

    public static Proto.PublicFailure Write(Raft.QueryFailed failed)
    {
        var result = Write((int?)failed.Reason, failed.Message, failed.Facts, failed.LeaderAddress);
        (result.TimedOut, result.IsFinal) = (failed.TimedOut, failed.IsFinal);
        return result;
    }

    private static Proto.PublicFailure Write(int? reason, string message, RequestFacts facts, string? leaderAddress)
    {
        var result = new Proto.PublicFailure { Message = message, Term = facts.Term.Value, Elapsed = facts.Elapsed.Ticks };
        if (reason is { } number)
        {
            result.Reason = number;
        }

        if (facts.Server is { } server)
        {
            result.Server = server.Value;
        }

        if (facts.Leader is { } leader)
        {
            result.Leader = leader.Value;
        }

        if (leaderAddress is not null)
        {
            result.LeaderAddress = leaderAddress;
        }

        result.NoAnswerFrom.Add(facts.NoAnswerFrom);
        result.OfOtherClusters.Add(facts.OfOtherClusters);
        return result;
    }

    public static Raft.Rejected ReadRejected(Proto.PublicFailure failure) =>
        new((RejectionReason)failure.Reason, failure.Message, ReadFacts(failure)) { LeaderAddress = AddressIn(failure) };

    public static Raft.Indeterminate ReadIndeterminate(Proto.PublicFailure failure) =>
        new((IndeterminateReason)failure.Reason, failure.Message, ReadFacts(failure)) { LeaderAddress = AddressIn(failure) };

    public static Raft.QueryFailed ReadQueryFailed(Proto.PublicFailure failure) =>
        new(failure.HasReason ? (RejectionReason)failure.Reason : null, failure.Message, ReadFacts(failure))
        {
            LeaderAddress = AddressIn(failure),
            TimedOut = failure.TimedOut,
            IsFinal = failure.IsFinal,
        };

    private static string? AddressIn(Proto.PublicFailure failure) => failure.HasLeaderAddress ? failure.LeaderAddress : null;

    private static RequestFacts ReadFacts(Proto.PublicFailure failure) => new(
        failure.HasServer ? new ServerId(failure.Server) : null,
        Checked.Term(failure.Term),
        failure.HasLeader ? new ServerId(failure.Leader) : null,
        [.. failure.NoAnswerFrom],
        Checked.Time(failure.Elapsed))
    {
        OfOtherClusters = [.. failure.OfOtherClusters],
    };
}
