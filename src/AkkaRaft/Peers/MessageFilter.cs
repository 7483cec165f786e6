using Akka.Actor;

namespace AkkaRaft.Peers;

internal sealed class MessageFilter(RaftSettings settings, ServerCore server, PeerDirectory directory)
{
    public long Dropped { get; private set; }

    public bool AcceptsFrom(PeerMessage message, IActorRef sender, bool mayBeStranger) => Accepts(
        message.Version > ProtocolVersion.Current
            ? $"from {message.Message.From} in version {message.Version} of the protocol:"
                + $" this server supports up to version {ProtocolVersion.Current}; upgrade it"
            : WhyDropped(message.ClusterId, message.Message.From, message.Message.To, sender, mayBeStranger));

    public bool Accepts(Forwarding forwarding) => Accepts(
        WhyDropped(forwarding.ClusterId, forwarding.From, forwarding.To, sender: null, mayBeStranger: false));

    private bool Accepts(string? whyDropped)
    {
        if (whyDropped is not { } why)
        {
            return true;
        }

        Dropped++;
        if (long.IsPow2(Dropped))
        {
            server.Log.Dropped(server.CurrentTerm, why, Dropped);
        }

        return false;
    }

    private string? WhyDropped(string clusterId, ServerId from, ServerId to, IActorRef? sender, bool mayBeStranger)
    {
        if (clusterId != settings.ClusterId)
        {
            return $"from cluster '{clusterId}'";
        }

        if (to != settings.ServerId)
        {
            return $"for {to}";
        }

        if (from == settings.ServerId || !(mayBeStranger || server.Configuration.IsMember(from)))
        {
            return $"from {from}, which is not another member";
        }

        if (settings.Control?.IsCutOff(from) == true)
        {
            return $"from {from} because the link to it is cut";
        }

        return sender is null || directory.IsAt(from, sender)
            ? null
            : $"that claims to be from {from} but came from {sender.Path}";
    }
}
