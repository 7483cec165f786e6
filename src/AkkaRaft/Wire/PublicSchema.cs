using System.Runtime.Serialization;
using Google.Protobuf;

namespace AkkaRaft.Wire;

internal sealed class PublicSchema(PublicRequestEncoder encoder, PayloadCodec codec, int maxAnswerBytes)
{
    private const string ProposeManifest = "up";
    private const string QueryManifest = "uq";
    private const string StatusManifest = "us";
    private const string CommittedManifest = "uc";
    private const string RejectedManifest = "ur";
    private const string IndeterminateManifest = "ui";
    private const string AnsweredManifest = "ua";
    private const string QueryFailedManifest = "uf";
    private const string StatusReplyManifest = "usr";

    public static bool IsPublic(object message) => message is Raft.Request or PublicRequest or Raft.Reply;

    public static bool IsPublic(string manifest) => manifest
        is ProposeManifest or QueryManifest or StatusManifest or CommittedManifest or RejectedManifest or IndeterminateManifest
        or AnsweredManifest or QueryFailedManifest or StatusReplyManifest;

    public static string ManifestOf(object message) => message switch
    {
        Raft.Propose or PublicRequest { Kind: PublicRequestKind.Propose } => ProposeManifest,
        Raft.Query or PublicRequest { Kind: PublicRequestKind.Query } => QueryManifest,
        Raft.Status or PublicRequest => StatusManifest,
        Raft.Committed => CommittedManifest,
        Raft.Rejected => RejectedManifest,
        Raft.Indeterminate => IndeterminateManifest,
        Raft.Answered => AnsweredManifest,
        Raft.QueryFailed => QueryFailedManifest,
        Raft.StatusReply => StatusReplyManifest,
        _ => throw new SerializationException($"{message.GetType()} has no schema."),
    };

    public IMessage Write(object message) => message switch
    {
        Raft.Request request => Write(encoder.Encode(request)),
        PublicRequest request => Write(request),
        Raft.Committed committed => WriteResult(committed.Index, committed.Result, committed.NoResult),
        Raft.Answered answered => WriteResult(answered.Index, answered.Result, noResult: null),
        Raft.Rejected rejected => Write((int)rejected.Reason, rejected.Message, rejected.Facts, rejected.LeaderAddress),
        Raft.Indeterminate doubt => Write((int)doubt.Reason, doubt.Message, doubt.Facts, doubt.LeaderAddress),
        Raft.QueryFailed failed => Write(failed),
        Raft.StatusReply reply => StatusSchema.Write(new StatusAnswer(0, reply.Status)),
        _ => throw new SerializationException($"{message.GetType()} has no schema."),
    };

    public object Read(byte[] bytes, string manifest) => manifest switch
    {
        ProposeManifest => Read(PublicRequestKind.Propose, Proto.PublicRequest.Parser.ParseFrom(bytes)),
        QueryManifest => Read(PublicRequestKind.Query, Proto.PublicRequest.Parser.ParseFrom(bytes)),
        StatusManifest => Read(PublicRequestKind.Status, Proto.PublicRequest.Parser.ParseFrom(bytes)),
        CommittedManifest => ReadCommitted(Proto.PublicResult.Parser.ParseFrom(bytes)),
        AnsweredManifest => ReadAnswered(Proto.PublicResult.Parser.ParseFrom(bytes)),
        RejectedManifest => ReadRejected(Proto.PublicFailure.Parser.ParseFrom(bytes)),
        IndeterminateManifest => ReadIndeterminate(Proto.PublicFailure.Parser.ParseFrom(bytes)),
        QueryFailedManifest => ReadQueryFailed(Proto.PublicFailure.Parser.ParseFrom(bytes)),
        _ => new Raft.StatusReply(StatusSchema.Read(Proto.StatusAnswer.Parser.ParseFrom(bytes)).Status),
    };

    private static Proto.PublicRequest Write(PublicRequest request)
    {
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

    private static PublicRequest Read(PublicRequestKind kind, Proto.PublicRequest request)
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

    private Raft.Committed ReadCommitted(Proto.PublicResult result)
    {
        var (value, noResult) = ReadResult(result);
        return new Raft.Committed(Checked.Index(result.Index), value) { NoResult = noResult };
    }

    private Raft.Reply ReadAnswered(Proto.PublicResult result)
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

    private static Proto.PublicFailure Write(Raft.QueryFailed failed)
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

    private static Raft.Rejected ReadRejected(Proto.PublicFailure failure) =>
        new((RejectionReason)failure.Reason, failure.Message, ReadFacts(failure)) { LeaderAddress = AddressIn(failure) };

    private static Raft.Indeterminate ReadIndeterminate(Proto.PublicFailure failure) =>
        new((IndeterminateReason)failure.Reason, failure.Message, ReadFacts(failure)) { LeaderAddress = AddressIn(failure) };

    private static Raft.QueryFailed ReadQueryFailed(Proto.PublicFailure failure) =>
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
