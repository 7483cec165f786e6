using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Peers;
using AkkaRaft.StateMachine;

namespace AkkaRaft.TestKit;

/// <summary>Stands in for a server. Peer messages pass through the test network; client messages bypass it.</summary>
internal sealed class NetworkGate : ReceiveActor
{
    public NetworkGate(TestNetwork network, ServerId server, Func<string> raftPath)
    {
        Context.ActorOf(Props.Create(() => new PeerGate(network, server, () => raftPath() + "/server")), "server");
        ReceiveAny(message =>
        {
            network.CountClientMessage();
            Context.ActorSelection(raftPath()).Tell(message, Sender);
        });
    }

    private sealed class PeerGate : ReceiveActor
    {
        public PeerGate(TestNetwork network, ServerId server, Func<string> serverPath)
        {
            Receive<PeerMessage>(message =>
            {
                var target = Context.ActorSelection(serverPath());
                var sender = Sender;
                network.Pass(message, () => target.Tell(message, sender));
            });
            Receive<ClientMessage>(message => PassIfOpen(message, message.Forwarding));
            Receive<StateReport>(report => PassIfOpen(report, report.Route));

            void PassIfOpen(object message, Forwarding? route)
            {
                if (route is not null && network.IsOpen(route.From, server))
                {
                    network.CountClientMessage();
                    Context.ActorSelection(serverPath()).Tell(message, Sender);
                }
            }
        }
    }
}

internal static class Barriers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Completes when the actor has processed all messages that are already in its mailbox.</summary>
    public static Task PassedBarrier(this ICanTell actor) => actor.Ask<ActorIdentity>(new Identify(null!), Patience);
}
