using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Tells the server which requests the state machine's actor has answered, so that it can forget them.</summary>
internal sealed class ServedRequests(ReplyBatcher replies, IActorRef server)
{
    /// <summary>How long answers wait for the rest of their batch. A batch is longer only if its cost was underestimated.</summary>
    public static readonly TimeSpan MaxBatchTime = TimeSpan.FromMilliseconds(200);

    /// <summary>The requests that have been answered, but that the server has not been told about.</summary>
    private readonly List<PendingRequest> _served = [];
    private readonly List<PendingRequest> _deferred = [];
    private int _shed;

    public void Reply(PendingRequest request, Answer answer)
    {
        replies.Add(request, answer);
        _served.Add(request);
    }

    /// <summary>Rejects a query to reduce the load, so the client does not retry it.</summary>
    public void Shed(PendingRequest query, string why)
    {
        Reply(query, FailureAnswer.Rejected(replies.Term, RejectionReason.Overloaded, why) with { IsShed = true });
        _shed += query.IsCanceled ? 0 : 1;
    }

    /// <summary>Adds a request whose answer is in the batcher already.</summary>
    public void Add(PendingRequest answered)
    {
        // The server keeps nothing for an empty query, so such a read costs it no second message.
        if (answered.Message.Payload is not null)
        {
            _served.Add(answered);
        }
    }

    /// <summary>Adds a query that waits for room for its result. The server must not take it for one that hangs.</summary>
    public void Defer(PendingRequest query) => _deferred.Add(query);

    /// <summary>Sends the answers first. Once the server has forgotten the requests, it would report them as lost.</summary>
    public void Flush()
    {
        replies.Flush();
        if (_served.Count + _deferred.Count > 0)
        {
            server.Tell(new RequestsServed([.. _served]) { Deferred = [.. _deferred], Shed = _shed });
            _served.Clear();
            _deferred.Clear();
            _shed = 0;
        }
    }
}
