using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Sends requests to the leader, which answers their clients itself. It does not validate them, because the leader may have newer code.
/// </summary>
internal sealed class RequestForwarder(RaftSettings settings, ServerContext server, IPeerDirectory directory, PendingRequests pending)
{
    private readonly Dictionary<Route, List<ClientRequest>> _collected = [];

    /// <summary>Forwards the writes. If one cannot be forwarded, its client learns why, and who the leader is.</summary>
    public void Forward(List<PendingRequest> writes)
    {
        foreach (var write in writes)
        {
            if (WhyNotForward(write) is { } rejection)
            {
                pending.Reject(write, rejection);
            }
            else
            {
                Forward(write, server.Protocol.Leader!.Value);
            }
        }
    }

    /// <summary>Rejects the writes, because no leader is known. They have entered no log, so a retry is safe.</summary>
    public void Reject(List<PendingRequest> writes)
    {
        foreach (var write in writes)
        {
            // The protocol may know a better reason, such as this server's removal.
            pending.Reject(write, server.Protocol.WhyNotForward(write.IsForwarded) ?? Rejection.Of(RejectionReason.NoLeaderKnown));
        }
    }

    /// <summary>Forwards what the protocol has passed back, such as a read that needs the leader.</summary>
    public void Forward(Forward effect)
    {
        foreach (var request in pending.TakeBack(effect.Request))
        {
            Forward(request, effect.Leader);
        }
    }

    /// <summary>Sends the requests that have been collected.</summary>
    public void Flush()
    {
        var history = server.Protocol.History;
        foreach (var ((leader, client), requests) in _collected)
        {
            foreach (var message in ClientMessage.Split(requests, settings.Protocol.MaxBatchBytes, settings.ClusterId, history))
            {
                directory.Tell(leader, message with { Forwarding = new Forwarding(settings.ClusterId, settings.ServerId, leader) }, client);
            }
        }

        _collected.Clear();
    }

    private void Forward(PendingRequest request, ServerId leader)
    {
        var now = server.Now;
        RaftTracing.End(request.Span, "forwarded");
        pending.End(request, now);
        var message = request.Message;
        if (request.Deadline is { } deadline)
        {
            message = message with { TimeLeft = ClientRequest.TimeUntil(deadline, now) };
        }

        var route = new Route(leader, request.Client);
        _collected.TryAdd(route, []);
        _collected[route].Add(message);
    }

    private Rejection? WhyNotForward(PendingRequest write)
    {
        if (!LeaderWrites.IsDecision(write))
        {
            return server.Protocol.WhyNotForward(write.IsForwarded);
        }

        if (server.Protocol.Leader is null)
        {
            return Rejection.Of(RejectionReason.NoLeaderKnown);
        }

        // A decision goes to the leader whether or not commands are forwarded. The server's own requests need no answer.
        var mayForward = !write.IsForwarded && (directory.CarriesAnswers || write.Client.IsNobody());
        return mayForward ? null : Rejection.Of(RejectionReason.NotLeader);
    }

    private readonly record struct Route(ServerId Leader, IActorRef Client);
}
