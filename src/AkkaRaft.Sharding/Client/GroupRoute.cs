using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Client;

/// <summary>Passes the calls of one group's <see cref="RaftClient"/> to the node's actor. A contact point is the id of a node.</summary>
internal sealed class GroupRoute(IActorRef node, CallQueue calls, int group) : ICallRoute
{
    /// <summary>Always 0. The links admit only one history, so the client has none to choose.</summary>
    public long History => 0;

    public IActorRef Actor => node;

    public string PathOf(string contactPoint) => ReplicaPaths.NodeIn(contactPoint) is { Value: not 0 } id
        ? $"{id}"
        : throw new ArgumentException($"'{contactPoint}' is not the id of a node. The region's status lists them.", nameof(contactPoint));

    /// <remarks>Nobody has disposed of anything when a host stops. So its late callers get the errors that they handle anyway.</remarks>
    public bool TryAdd(Call call)
    {
        const string why = "the region has stopped on this host";
        call.Group = group;
        if (calls.TryAdd(call, node))
        {
            return true;
        }

        if (call.IsCommand)
        {
            call.Fail(new ProposalRejectedException(RejectionReason.ShuttingDown, why, RequestDiagnostics.None));
        }
        else if (call.Request is QueryRequest)
        {
            call.Fail(new QueryFailedException(why, RequestDiagnostics.None, RejectionReason.ShuttingDown) { IsFinal = true });
        }

        return call.IsDone;
    }

    /// <summary>Does nothing, because the actor belongs to the region.</summary>
    public void Dispose()
    {
    }
}
