using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Sends writes to the leader, which answers their clients itself. It does not validate them, because the leader may have newer code.
/// </summary>
internal sealed class WriteForwarder(ServerContext server, IPeerDirectory directory, PendingRequests pending)
{
    /// <summary>Forwards the writes. If one cannot be forwarded, its client learns why, and who the leader is.</summary>
    public void Forward(List<ClientRequest> writes)
    {
        foreach (var write in writes)
        {
            if (WhyNotForward(write) is { } rejection)
            {
                pending.Reject(write, rejection);
            }
            else
            {
                pending.Forward(write, server.Protocol.Leader!.Value);
            }
        }
    }

    /// <summary>Rejects the writes, because no leader is known. They have entered no log, so a retry is safe.</summary>
    public void Reject(List<ClientRequest> writes)
    {
        foreach (var write in writes)
        {
            // The protocol may know a better reason, such as this server's removal.
            pending.Reject(write, server.Protocol.WhyNotForward(write.IsForwarded) ?? Rejection.Of(RejectionReason.NoLeaderKnown));
        }
    }

    private Rejection? WhyNotForward(ClientRequest write)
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
}
