using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Server.Protocol;

namespace AkkaRaft.Server.Peers;

/// <summary>Drops messages of other clusters, for other servers, or from impostors, and counts them.</summary>
internal sealed class MessageFilter(RaftSettings settings, ServerContext server, PeerDirectory directory)
{
    public long Dropped { get; private set; }

    public bool AcceptsFrom(PeerMessage received, IActorRef sender, bool mayBeStranger)
    {
        var message = received.Message;
        if (received.Version > ProtocolVersion.Current)
        {
            return Accepts(
                $"from {message.From} in version {received.Version} of the protocol:"
                + $" this server supports up to version {ProtocolVersion.Current}; upgrade it");
        }

        return Accepts(WhyDropped(received.ClusterId, message.From, message.To, sender, mayBeStranger));
    }

    public bool Accepts(Forwarding forwarding) => Accepts(
        WhyDropped(forwarding.ClusterId, forwarding.From, forwarding.To, sender: null, mayBeStranger: false));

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

    private string? WhyDropped(string clusterId, ServerId from, ServerId to, IActorRef? sender, bool mayBeStranger) => sender switch
    {
        _ when clusterId != settings.ClusterId => $"from cluster '{clusterId}'",
        _ when to != settings.ServerId => $"for {to}",
        _ when to == from || !(mayBeStranger || server.Configuration.IsMember(from)) => $"from {from}, which is not a peer",
        not null when !directory.IsAt(from, sender) => $"that claims to be from {from} but came from {sender.Path}",
        _ => null,
    };
}
