using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Drops messages of other clusters, for other servers, or from impostors, and counts them.</summary>
internal sealed class MessageFilter(RaftSettings settings, ServerContext server, IPeerDirectory directory)
{
    public long Dropped { get; private set; }

    public bool AcceptsFrom(PeerMessage received, IActorRef sender, bool mayBeUnknownNode)
    {
        var message = received.Message;
        if (received.Version > ClusterFormat.Latest)
        {
            return Accepts(
                $"from {message.From} in version {received.Version} of the protocol:"
                + $" this server supports up to version {ClusterFormat.Latest}; upgrade it");
        }

        if (received.Version < ClusterFormat.Base)
        {
            return Accepts(
                $"from {message.From} in version {received.Version} of the protocol:"
                + $" this server needs at least version {ClusterFormat.Base}; upgrade {message.From}");
        }

        if (!Accepts(WhyDropped(received.ClusterId, message.From, message.To, mayBeUnknownNode)))
        {
            return false;
        }

        if (MayKnowItsAddressBetter(received))
        {
            directory.TrustAddress(message.From, sender);
        }

        return directory.MatchesSender(message.From, sender)
            || Accepts($"that claims to be from {message.From} but came from {sender.Path}");
    }

    public bool Accepts(Forwarding forwarding) => Accepts(
        WhyDropped(forwarding.ClusterId, forwarding.From, forwarding.To, mayBeUnknownNode: false));

    /// <summary>
    /// Whether the sender may have moved while this server was down. A majority has elected a leader, so it is no impostor. A candidate
    /// with a newer log may have the entry that moves it, and it cannot send that entry before it has this server's vote.
    /// </summary>
    private bool MayKnowItsAddressBetter(PeerMessage received) => received.Message switch
    {
        AppendEntries or InstallSnapshot => received.Message.Term >= server.CurrentTerm,
        PreVote request => received.IsAtLoggedAddress && IsNewerLog(request.LastLogTerm, request.LastLogIndex),
        RequestVote request => received.IsAtLoggedAddress && IsNewerLog(request.LastLogTerm, request.LastLogIndex),
        _ => false,
    };

    private bool IsNewerLog(Term lastTerm, LogIndex lastIndex) =>
        lastTerm > server.Protocol.LastLogTerm || (lastTerm == server.Protocol.LastLogTerm && lastIndex > server.Protocol.LastLogIndex);

    private bool Accepts(string? whyDropped)
    {
        if (whyDropped is null)
        {
            return true;
        }

        // Powers of two keep a flood of messages out of the log.
        Dropped++;
        if (long.IsPow2(Dropped))
        {
            server.Logger.Dropped(server.CurrentTerm, whyDropped, Dropped);
        }

        return false;
    }

    private string? WhyDropped(string clusterId, ServerId from, ServerId to, bool mayBeUnknownNode)
    {
        if (clusterId != settings.ClusterId)
        {
            return $"from cluster '{clusterId}'";
        }

        if (to != settings.ServerId)
        {
            return $"for {to}";
        }

        var isPeer = from != to && (mayBeUnknownNode || server.Protocol.Configuration.IsMember(from));
        return isPeer ? null : $"from {from}, which is not a peer";
    }
}
