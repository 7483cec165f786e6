using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>A command or a query on its way to a server, or its reply. <c>Read</c> returns null if the server cannot read it.</summary>
internal sealed record ClientTraffic(bool IsReply, ServerId Server, Func<object?> Read)
{
    public override string ToString() => IsReply ? $"the reply to {Read()}" : $"{Read()}";
}

/// <summary>
/// Passes the messages between clients and servers through the network's rules, and into the trace. Requests and answers travel in batches,
/// but a rule decides about each by itself.
/// </summary>
internal sealed class ClientLinks(TestNetwork network, IReadOnlyDictionary<ServerId, TestServer> servers)
{
    // The default of max-pending-requests.
    private const int MaxRemembered = 100_000;

    private readonly Lock _lock = new();

    /// <summary>
    /// The clients' requests, because an answer has only its request's id. A request stays after the answer, because each retry gets
    /// another.
    /// </summary>
    private readonly Dictionary<RequestId, ClientRequest> _requests = [];
    private readonly Queue<RequestId> _oldestFirst = [];

    /// <summary>Returns true if the message is of a client, and so the network has taken care of it.</summary>
    public bool Intercept(SeededDispatcher.Delivery delivery)
    {
        // A request passes several of a server's actors, but the supervisor's child only once. The supervisor itself acts as the client of
        // a Raft.Request, and what it sends and gets for that does not pass the network.
        switch (delivery.Message)
        {
            case ClientMessage { Forwarding: null, Requests.Count: > 0 } message
                when ServerAt(delivery.Receiver.Path.Parent) is { } server && ServerAt(delivery.Sender?.Path) is null:
                Send(
                    message.Requests, request => Route(request, delivery.Sender, server),
                    requests => delivery.DeliverAs(message with { Requests = requests }));
                return true;
            case Answers { Items.Count: > 0 } answers when ServerAt(delivery.Receiver.Path) is null:
                Send(
                    answers.Items, answer => Route(answer, answers.Server, delivery.Receiver),
                    items => delivery.DeliverAs(answers with { Items = items }));
                return true;
            case Raft.Propose or Raft.Query when ServerAt(delivery.Receiver.Path) is { } server:
                var content = (delivery.Message as Raft.Propose)?.Command ?? (delivery.Message as Raft.Query)?.Payload;
                var delays = network.DelaysOf(new ClientTraffic(IsReply: false, server, () => content));
                network.Trace.OnRequest(delivery.Sender, server, delivery.Message, delays);
                network.Deliver(delays, delivery.Deliver);
                return true;
            default:
                return false;
        }
    }

    public void Intercept(ServerId server, OutgoingReply outgoing)
    {
        var isRedirect = IsRedirect((outgoing.Reply as Raft.Rejected)?.Reason ?? (outgoing.Reply as Raft.QueryFailed)?.Reason);
        var delays = isRedirect ? null : DelaysOf(outgoing.Request, server, isReply: true);
        network.Trace.OnReply(server, outgoing.Asker, outgoing.Reply, delays);
        network.Deliver(delays ?? [TimeSpan.Zero], outgoing.Deliver);
    }

    private static bool IsRedirect(RejectionReason? reason) => reason is RejectionReason.NotLeader or RejectionReason.NoLeaderKnown;

    /// <summary>Returns the application's command or query, or null for a request of the client itself.</summary>
    private static Command? ContentOf(ClientRequest request) => request switch
    {
        ProposeRequest { Entry: Command command } => command,
        ProposeRequest { Entry: SessionCommand inSession } => inSession.Command,
        QueryRequest { Query: { SerializerId: not RaftMessageSerializer.Id } query } => query,
        _ => null,
    };

    /// <summary>Delivers the items of a batch with the delays that the rules give them.</summary>
    /// <remarks>Items with the same delay stay in one batch.</remarks>
    private void Send<T>(IReadOnlyList<T> items, Func<T, TimeSpan[]?> route, Action<IReadOnlyList<T>> deliver)
    {
        var copies = items.SelectMany(item => (route(item) ?? [TimeSpan.Zero]).Select(delay => new { Item = item, Delay = delay }));
        foreach (var batch in copies.GroupBy(copy => copy.Delay, copy => copy.Item))
        {
            network.Deliver([batch.Key], () => deliver([.. batch]));
        }
    }

    private TimeSpan[]? Route(ClientRequest request, IActorRef? client, ServerId server)
    {
        Remember(new RequestId(client, request.Id), request);
        var delays = DelaysOf(request, server, isReply: false);
        network.Trace.OnRequest(client, server, request, delays);
        return delays;
    }

    private TimeSpan[]? Route(Answer answer, ServerId server, IActorRef client)
    {
        var request = _lock.Run(() => _requests.GetValueOrDefault(new RequestId(client, answer.Id)));
        var isFinal = answer is not (WaitingAnswer or LostAnswer) && !IsRedirect(((answer as FailureAnswer)?.Failure as Rejection)?.Reason);
        var delays = request is not null && isFinal ? DelaysOf(request, server, isReply: true) : null;
        network.Trace.OnReply(server, client, answer, delays);
        return delays;
    }

    /// <summary>Returns the delay of each copy that arrives, or null if the rules do not apply to this request.</summary>
    private TimeSpan[]? DelaysOf(ClientRequest request, ServerId server, bool isReply) => ContentOf(request) is { } content
        ? network.DelaysOf(new ClientTraffic(isReply, server, () => Read(content, request is ProposeRequest, server)))
        : null;

    private object? Read(Command content, bool isCommand, ServerId server)
    {
        try
        {
            var request = servers.GetValueOrDefault(server)?.Record.StateMachines?.Decode(content, isCommand);
            return request is null ? null : EntityMessage.ContentOf(request);
        }
        catch (SerializationException)
        {
            // The server rejects it, and tells the client why.
            return null;
        }
    }

    private void Remember(RequestId id, ClientRequest request)
    {
        lock (_lock)
        {
            if (_requests.TryAdd(id, request))
            {
                _oldestFirst.Enqueue(id);
            }

            if (_oldestFirst.Count > MaxRemembered)
            {
                _requests.Remove(_oldestFirst.Dequeue());
            }
        }
    }

    /// <summary>Returns the server whose supervisor has this path, or null.</summary>
    private ServerId? ServerAt(ActorPath? path) => servers.Values.FirstOrDefault(server => server.Name == path?.Name)?.Id;

    private readonly record struct RequestId(IActorRef? Client, long Id);
}
