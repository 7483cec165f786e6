using Akka.Actor;

namespace AkkaRaft.Requests;

internal sealed class TransferRequests(IServerPort server, ClientReplies replies, RequestForwarder forwarder)
{
    private readonly Dictionary<RequestId, PendingTransfer> _pending = [];

    public void Submit(TransferRequest request, IActorRef client)
    {
        var id = server.NextRequest();
        _pending.Add(id, new PendingTransfer(client, request.Id, request.Target));
        server.Step(new TransferLeadership(server.Now, id, request.Target, request.Forwarding is not null));
    }

    public void Submit(ServerId target) => Submit(new TransferRequest(null, 0, target), ActorRefs.Nobody);

    public void Complete(RequestId id)
    {
        if (_pending.Remove(id, out var transfer))
        {
            replies.Complete(transfer.Client, transfer.Id);
        }
    }

    public bool Fail(RequestId id, RequestFailure failure)
    {
        if (!_pending.Remove(id, out var transfer))
        {
            return false;
        }

        replies.Fail(transfer.Client, transfer.Id, failure);
        return true;
    }

    public bool Forward(RequestId id, ServerId leader)
    {
        if (!_pending.Remove(id, out var transfer))
        {
            return false;
        }

        forwarder.Forward(leader, transfer.Client, forwarding => new TransferRequest(forwarding, transfer.Id, transfer.Target));
        return true;
    }

    private sealed record PendingTransfer(IActorRef Client, long Id, ServerId? Target);
}
