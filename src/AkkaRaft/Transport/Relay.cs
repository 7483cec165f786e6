using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Wire;

namespace AkkaRaft.Transport;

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
            var reader = SettingsReader.WithDefaults(system.Settings.Config);
            var props = Props.Create(() => new RelayActor(this, reader)).WithDispatcher("akka.remote.default-remote-dispatcher");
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

    private sealed record Answered(IActorRef Gateway, Relayed Answer) : IDeadLetterSuppression;

    private sealed class RelayActor(Relay relay, SettingsReader settings) : UntypedActor
    {
        /// <summary>About what Akka adds to each message, in bytes.</summary>
        private const int EnvelopeEstimate = 200;

        private readonly IActorRefProvider _provider = ((ExtendedActorSystem)Context.System).Provider;
        private readonly int _maxPayloadBytes = SettingsChecks.PayloadBytes(settings);
        private readonly TimeSpan _queueDelay = settings.Time("akka-raft.election-timeout-min") / 4;
        private readonly Courier _courier = Courier.Of(Context.System);
        private readonly Dictionary<Address, RelayLink> _links = [];
        private long _lastProbe;

        private static TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

        /// <summary>Of the part of a frame that payloads leave free, one half is for the relay's fields, and one for Akka's.</summary>
        private int MaxMessageBytes => _maxPayloadBytes + (SettingsChecks.EnvelopeBytes / 2);

        protected override void PreStart()
        {
            Context.System.EventStream.Subscribe(Self, typeof(ConnectionEnded));
            Context.System.EventStream.Subscribe(Self, typeof(ConnectionClosed));
        }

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
                case Relayed answer when mayBeRelay && _provider.ResolveActorRef(answer.Caller) is RemoteActorRef client:
                    var connection = Associations.Of(Context.System).ConnectionIdOf(Sender.Path.Address);
                    client.Tell(answer with { Caller = "", Link = connection });
                    break;
                case ActorIdentity { MessageId: long probe }:
                    _links.GetValueOrDefault(Sender.Path.Address)?.OnProbeAnswered(probe, Now);
                    break;
                case ConnectionEnded ended:
                    _links.Remove(ended.Node);
                    break;
                case ConnectionClosed closed:
                    _links.Remove(closed.Node);
                    break;
            }
        }

        private void OnClientRequest(Relayed request)
        {
            var caller = Sender.Path.ToSerializationFormat();
            if (!ActorPath.TryParse(request.Server, out var server))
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
            request.MaxAnswerBytes > _maxPayloadBytes ? request with { MaxAnswerBytes = _maxPayloadBytes } : request;

        private void Deliver(Relayed request, IActorRef gateway)
        {
            if (!ActorPath.TryParse(request.Server, out var server) || !ActorPath.TryParse(request.Caller, out var caller)
                || caller.Address.HasLocalScope || !ClientPermissions.Of(Context.System).IsOpen(server.Elements))
            {
                return;
            }

            var self = Self;
            var client = new RelayedCaller(caller, request.CallerName, _provider, answer =>
                self.Tell(new Answered(gateway, request with { Message = answer, CallerName = "" }), self));

            // A selection would expand wildcards.
            _provider.RootGuardian.GetChild(server.Elements).Tell(request.Message, client);
        }

        private void SendToRelay(IActorRef other, Relayed message)
        {
            // A client can fill its own frame, or choose a long path. That must not cost the members their connection.
            var bytes = ProtoWriter.Write(message).CalculateSize();
            if (bytes > MaxMessageBytes)
            {
                var log = BoundedLog.For(Context).About("size");
                log.Warning("Dropped a client's message of {Bytes} bytes, because only {Limit} can be relayed", bytes, MaxMessageBytes);
            }
            else if (other.Equals(Self))
            {
                Self.Tell(message);
            }
            else
            {
                LinkTo(other.Path.Address).Add(message, bytes + EnvelopeEstimate, Now);
            }
        }

        private RelayLink LinkTo(Address node)
        {
            if (!_links.TryGetValue(node, out var link))
            {
                var other = At(node, Context.System);
                link = new RelayLink(_queueDelay, (message, bytes) => _courier.Tell(other, message, bytes, Self), () => Probe(other));
                _links.Add(node, link);
            }

            return link;
        }

        private long Probe(IActorRef other)
        {
            _lastProbe++;
            _courier.Tell(other, new Identify(_lastProbe), sizeBytes: 0, Self);
            return _lastProbe;
        }
    }
}
