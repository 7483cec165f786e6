using System.Runtime.Serialization;
using Akka.Cluster.Sharding;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Turns the messages for a region's actor into calls, and their outcomes into the replies of <see cref="Raft"/>.</summary>
internal sealed class EntityRequests(RaftRegion region, IMessageExtractor extractor, Type queryType)
{
    public static Raft.Rejected Reject(RejectionReason reason, string why) =>
        new(reason, $"The request was rejected: {why}", RequestFacts.None) { Detail = why };

    /// <summary>Calls the extractor as a shard region does. That unwraps one <see cref="ShardingEnvelope"/> itself.</summary>
    /// <exception cref="Exception">Whatever the extractor throws, or <see cref="ArgumentException"/> for an invalid id.</exception>
    public EntityRequest Extract(object message)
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
        return new EntityRequest(group, new EntityMessage(id, content));
    }

    public async Task<Raft.Reply> SendAsync(EntityRequest request)
    {
        try
        {
            var isQuery = queryType != typeof(object) && queryType.IsInstanceOfType(request.Message.Message);
            var client = region.ClientOf(request.Group);
            if (isQuery)
            {
                var (index, answer) = await client.ReadAsync<object?>(request.Message, Consistency.Linearizable).ConfigureAwait(false);
                return new Raft.Answered(index, answer);
            }

            var committed = await client.ProposeAsync<object?>(request.Message).ConfigureAwait(false);
            return new Raft.Committed(committed.Index, committed.Result);
        }
        catch (Exception failure) when (failure is RaftRequestException or SerializationException or ObjectDisposedException)
        {
            return ReplyOf(failure);
        }
    }

    private static Raft.Reply ReplyOf(Exception failure) => failure switch
    {
        ProposalRejectedException rejected =>
            new Raft.Rejected(rejected.Reason, rejected.Message, rejected.Facts) { Detail = rejected.Detail },
        ProposalIndeterminateException unknown => new Raft.Indeterminate(unknown.Reason, unknown.Message, unknown.Facts),
        CommandFailedException failed => new Raft.Rejected(RejectionReason.CommandFailed, failed.Message, failed.Facts)
        {
            Detail = $"{failed.ExceptionType}: {failed.ExceptionMessage}",
        },
        ResultUnavailableException lost => new Raft.Committed(lost.Index, null) { NoResult = lost.Message },
        QueryFailedException query => new Raft.QueryFailed(query.Reason, query.Message, query.Facts) { IsFinal = query.IsFinal },
        SerializationException => Reject(RejectionReason.Unreadable, failure.Message),
        _ => Reject(RejectionReason.ShuttingDown, "the region has stopped on this node."),
    };
}

internal sealed record EntityRequest(int Group, EntityMessage Message);
