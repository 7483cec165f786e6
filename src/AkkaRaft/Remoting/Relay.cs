using System.Collections.Concurrent;
using Akka.Actor;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Security;
using AkkaRaft.Settings;

namespace AkkaRaft.Remoting;

/// <summary>
/// Lets a client reach all servers of a cluster or a region through one node, its gateway. The relay keeps nothing for a request, and may
/// drop it like a network. So sessions, windows and retries work between the client and the server as on a direct connection.
/// </summary>
internal sealed class Relay : IExtension
{
    public const string ActorName = "raft-relay";

    private readonly ConcurrentDictionary<string, string[]> _peers = new();

    private Relay(ExtendedActorSystem system)
    {
        if (system.Provider.DefaultAddress.HasGlobalScope)
        {
            var props = Props.Create(() => new RelayActor(this)).WithDispatcher("akka.remote.default-remote-dispatcher");
            system.SystemActorOf(props.WithMailbox(GuardedMailbox.Id), ActorName);
        }
    }

    public static Relay Of(ActorSystem system) => system.WithExtension<Relay, Provider>();

    /// <summary>Returns a node's relay. It is a reference, because a node in untrusted mode drops selections.</summary>
    public static IActorRef At(Address node, ActorSystem system) =>
        ((ExtendedActorSystem)system).Provider.ResolveActorRef($"{node}/system/{ActorName}");

    /// <summary>
    /// Sets the paths of a server's or a region's peers. Requests go only to these and to their children, or a client could make this node
    /// connect anywhere with a member's certificate.
    /// </summary>
    public void SetPeers(IActorRef owner, IEnumerable<string> paths) => _peers[$"{owner.Path}"] = [.. paths.Select(path => $"{path}/")];

    private bool IsPeer(string server)
    {
        var path = $"{server}/";
        return _peers.SelectMany(owner => owner.Value).Any(peer => path.StartsWith(peer, StringComparison.Ordinal));
    }

    private sealed class Provider : ExtensionIdProvider<Relay>
    {
        public override Relay CreateExtension(ExtendedActorSystem system) => new(system);
    }

    private sealed record Answered(IActorRef Gateway, Relayed Answer) : Akka.Event.IDeadLetterSuppression;

    private sealed class RelayActor(Relay relay) : UntypedActor
    {
        /// <summary>A client chooses both paths, and they must fit into the part of a frame that is kept for envelopes.</summary>
        private const int MaxPathLength = 512;

        private readonly IActorRefProvider _provider = ((ExtendedActorSystem)Context.System).Provider;
        private readonly int _maxAnswerBytes = SettingsChecks.PayloadBytes(new SettingsReader(Context.System.Settings.Config));
        private readonly ReplyBacklog _backlog = new(Context);

        protected override void OnReceive(object message)
        {
            // Only another relay may name a caller. Otherwise a client could choose its own role, or answer other clients.
            var mayBeRelay = !ClientAddress.IsAssigned(Sender.Path.Address);
            switch (message)
            {
                case Relayed { Message: ClientMessage or ServerRequest, Caller: "" } request:
                    OnClientRequest(request);
                    break;
                case Relayed { Message: ClientMessage or ServerRequest } request when mayBeRelay:
                    Deliver(request, gateway: Sender);
                    break;
                case Answered answered:
                    SendToRelay(answered.Gateway, answered.Answer);
                    break;
                case Relayed answer when mayBeRelay && _provider.ResolveActorRef(answer.Caller) is Akka.Remote.RemoteActorRef client:
                    client.Tell(answer with { Caller = "", Link = Associations.Of(Context.System).LinkTo(Sender.Path.Address) });
                    break;
                case ActorIdentity answer:
                    _backlog.OnProbeAnswered(answer);
                    break;
                default:
                    Unhandled(message);
                    break;
            }
        }

        private static int SizeOf(Relayed relayed) => (2 * MaxPathLength) + relayed.Message switch
        {
            ClientMessage batch => batch.Requests.Sum(request => request.SizeBytes()) + (sizeof(long) * batch.Overdue.Count),
            Answers batch => batch.Items.Sum(answer => answer.SizeBytes),
            _ => SettingsChecks.EnvelopeBytes,
        };

        private void OnClientRequest(Relayed request)
        {
            var caller = Sender.Path.ToSerializationFormat();
            if (Math.Max(caller.Length, request.Server.Length) > MaxPathLength || !ActorPath.TryParse(request.Server, out var server))
            {
                return;
            }

            // This is no reason for a warning: the client may know of a new member before this node does.
            if (server.Address != _provider.DefaultAddress && !relay.IsPeer(request.Server))
            {
                return;
            }

            var name = $"{AccessLog.OfRemoting(Context.System).NameOf(Sender)}, through {_provider.DefaultAddress.Host}";
            var message = request.Message is ClientMessage batch
                ? batch with { Requests = [.. batch.Requests.Select(WithinFrame)], Forwarding = null }
                : (IRaftWireMessage)WithinFrame((ServerRequest)request.Message);
            SendToRelay(At(server.Address, Context.System), new Relayed(request.Server, message) { Caller = caller, CallerName = name });
        }

        /// <summary>An answer that exceeds this node's frame would close its connection to the server.</summary>
        private ClientRequest WithinFrame(ClientRequest request) =>
            request.MaxAnswerBytes > _maxAnswerBytes ? request with { MaxAnswerBytes = _maxAnswerBytes } : request;

        private void Deliver(Relayed request, IActorRef gateway)
        {
            if (!ActorPath.TryParse(request.Server, out var server) || !ActorPath.TryParse(request.Caller, out var caller)
                || caller.Address.HasLocalScope || !ClientRights.Of(Context.System).IsOpen(server.Elements))
            {
                return;
            }

            var self = Self;
            var client = new RelayedCaller(caller, request.CallerName, _provider, answer =>
                self.Tell(new Answered(gateway, request with { Message = answer, CallerName = "" }), self));
            Context.ActorSelection(server.ToStringWithoutAddress()).Tell(request.Message, client);
        }

        /// <summary>Drops the message if the link is too far behind. Its client finds that out, and sends the request again.</summary>
        private void SendToRelay(IActorRef other, Relayed message)
        {
            if (_backlog.TryAdd(other, SizeOf(message)))
            {
                other.Tell(message);
            }
        }
    }
}
