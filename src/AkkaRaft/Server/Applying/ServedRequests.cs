using Akka.Actor;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Tells the server which requests the state machine's actor has answered, so that it can forget them.</summary>
internal sealed class ServedRequests(ReplyBatcher replies, IActorRef server)
{
    /// <summary>How long answers wait for the rest of their batch. A batch is longer only if its cost was underestimated.</summary>
    public static readonly TimeSpan MaxBatchTime = TimeSpan.FromMilliseconds(200);

    /// <summary>The requests that have been answered, but that the server has not been told about.</summary>
    private readonly List<PendingRequest> _served = [];

    public void Reply(PendingRequest request, Answer answer)
    {
        replies.Add(request, answer);
        _served.Add(request);
    }

    /// <summary>Adds requests whose answers are in the batcher already.</summary>
    public void AddRange(IEnumerable<PendingRequest> answered) => _served.AddRange(answered);

    /// <summary>Sends the answers first. Once the server has forgotten the requests, it would report them as lost.</summary>
    public void Flush()
    {
        replies.Flush();
        if (_served.Count > 0)
        {
            server.Tell(new RequestsServed([.. _served]));
            _served.Clear();
        }
    }
}
