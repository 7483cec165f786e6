using System.Runtime.Serialization;
using Akka.Cluster.Sharding;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Turns the messages for a region's actor into calls, and their outcomes into the replies of <see cref="Raft"/>.</summary>
internal sealed class EntityRequests(RaftRegion region, IMessageExtractor extractor, EntityTypes types, PayloadCodec codec)
{
    public const string Stopping = "the region is stopping on this host. Use another one.";

    /// <summary>Returns the reply to a request that has no outcome when the region's actor stops.</summary>
    public static Raft.Reply ReplyAtStop(EntityRequest request, bool wasSent)
    {
        if (request.IsQuery)
        {
            return new Raft.QueryFailed(RejectionReason.ShuttingDown, $"The query failed: {Stopping}", RequestDiagnostics.None);
        }

        const string unknown = "It is not known whether the proposal is committed: the host has stopped before it had an answer.";
        return wasSent
            ? new Raft.Indeterminate(IndeterminateReason.TimedOut, unknown, RequestDiagnostics.None)
            : Reject(RejectionReason.ShuttingDown, Stopping);
    }

    public static Raft.Rejected Reject(RejectionReason reason, string why) =>
        new(reason, $"The request was rejected: {why}", RequestDiagnostics.None) { Detail = why };

    /// <summary>Finds the entity of a message. A sender wraps it in a <see cref="Raft.Request"/> to give it a correlation id.</summary>
    /// <exception cref="Exception">Whatever the extractor throws, or another exception for an invalid id or request.</exception>
    public EntityRequest Extract(object message) => message switch
    {
        Raft.Propose propose => Route(propose.Command) with { IsQuery = false },
        Raft.Query query => Route(query.Payload) with { IsQuery = true, Consistency = query.Consistency },
        AskMessage { Refusal: { } refusal } => throw new SerializationException(refusal.Detail),
        AskMessage { Request: ProposeRequest { Entry: Command command } } => Extract(new Raft.Propose(Decode(command))),
        AskMessage { Request: QueryRequest { Query: { } question } query } =>
            Extract(new Raft.Query(Decode(question)) { Consistency = query.Consistency }),
        Raft.Request or AskMessage => throw new ArgumentException("A region takes only commands and queries. Use RaftRegion.StatusAsync."),
        _ => Route(message),
    };

    public async Task<Raft.Reply> SendAsync(EntityRequest request)
    {
        if (request.IsFromHandler)
        {
            HandlerScope.Enter();
        }

        try
        {
            // A remote sender gets the leader's bytes. Writing the result again would name its class, and not the declared type.
            var call = request.IsRemote ? CallAsync<Payload?>(request) : CallAsync<object?>(request);
            return await call.ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is RaftRequestException or SerializationException or ObjectDisposedException)
        {
            return ReplyOf(failure);
        }
    }

    /// <summary>Calls the extractor as a shard region does. That unwraps one <see cref="ShardingEnvelope"/> itself.</summary>
    private EntityRequest Route(object message)
    {
        var envelope = message as ShardingEnvelope;
        var id = envelope is null ? extractor.EntityId(message) : envelope.EntityId;
        if (string.IsNullOrEmpty(id))
        {
            throw new ArgumentException($"The extractor found no entity id in {message.GetType().Name}. Wrap it in a ShardingEnvelope.");
        }

        var group = region.GroupOf(id, message);
        var content = extractor.EntityMessage(envelope?.Message ?? message)
            ?? throw new ArgumentException($"The extractor found no content in {message.GetType().Name}.");
        return new EntityRequest(group, new EntityMessage(id, content), types.IsQuery(content));
    }

    /// <summary>Deserializes a message from another process, because the extractor must see it.</summary>
    private object Decode(Command content)
    {
        if (content.SerializerId == EntityPayload.SerializerId)
        {
            var (id, message) = EntityPayload.Unwrap(content);
            return new ShardingEnvelope(id, Decode(message));
        }

        return content.SerializerId == PayloadCodec.TypedJsonId ? types.Read(content) : codec.Decode(content);
    }

    private async Task<Raft.Reply> CallAsync<TResult>(EntityRequest request)
    {
        var client = region.ClientOf(request.Group);
        if (request.IsQuery)
        {
            var (index, answer) = await client.ReadAsync<TResult>(request.Message, request.Consistency).ConfigureAwait(false);
            return new Raft.Answered(index, answer);
        }

        var committed = await client.ProposeAsync<TResult>(request.Message).ConfigureAwait(false);
        return new Raft.Committed(committed.Index, committed.Result);
    }

    private static Raft.Reply ReplyOf(Exception failure) => failure switch
    {
        ProposalRejectedException rejected =>
            new Raft.Rejected(rejected.Reason, rejected.Message, rejected.Diagnostics) { Detail = rejected.Detail },
        ProposalIndeterminateException unknown => new Raft.Indeterminate(unknown.Reason, unknown.Message, unknown.Diagnostics),
        CommandFailedException failed => new Raft.Rejected(RejectionReason.CommandFailed, failed.Message, failed.Diagnostics)
        {
            Detail = $"{failed.ExceptionType}: {failed.ExceptionMessage}",
        },
        ResultUnavailableException lost => new Raft.Committed(lost.Index, null) { NoResultReason = lost.Message },
        QueryFailedException query => new Raft.QueryFailed(query.Reason, query.Message, query.Diagnostics) { IsFinal = query.IsFinal },
        SerializationException => Reject(RejectionReason.Unreadable, failure.Message),
        _ => Reject(RejectionReason.ShuttingDown, Stopping),
    };
}

internal sealed record EntityRequest(int Group, EntityMessage Message, bool IsQuery)
{
    public Consistency Consistency { get; init; }

    public long? CorrelationId { get; init; }

    public TimeSpan ArrivedAt { get; init; }

    public bool IsFromHandler { get; init; }

    /// <summary>Whether the sender is in another actor system.</summary>
    public bool IsRemote { get; init; }
}
