using Akka.Actor;
using Akka.Remote.Transport;
using AkkaRaft.Wire.AkkaProto;
using Google.Protobuf;
using Envelope = AkkaRaft.Wire.AkkaProto.Envelope;

namespace AkkaRaft.Transport;

/// <summary>
/// Stands between Akka.Remote and a caller that has a client's certificate, or has dialed an alias of this node. Akka gets only the frames
/// that <see cref="ClientPermissions"/> allows, and knows the caller only by its <see cref="ClientAddress"/>. The caller knows this node
/// only by the address that it has dialed.
/// </summary>
/// <remarks>
/// Akka.Remote believes the address in a handshake, and drops an older connection with the same address. So the claimed address is used
/// only to address the replies, on this connection.
/// </remarks>
internal sealed class ClientConnection : IHandleEventListener
{
    private const int SelectionSerializerId = 6;

    /// <summary>The sequence number of a message that is not a system message.</summary>
    private const ulong NotNumbered = ulong.MaxValue;

    /// <summary>
    /// How long a client may leave the send buffer full. It is the default timeout of its requests, which has passed by then.
    /// </summary>
    private static readonly TimeSpan MaxBackedUp = TimeSpan.FromSeconds(5);

    private static readonly Frame Heartbeat = new() { Control = new Control { Kind = ControlKind.Heartbeat } };
    private static readonly Frame ShuttingDown = new() { Control = new Control { Kind = ControlKind.ShuttingDown } };

    private readonly TcpConnection _connection;
    private readonly Address _address;
    private readonly ClientPermissions _permissions;
    private readonly AccessLog _log;
    private readonly RemoteCaller _caller;
    private readonly IHandleEventListener _akka;

    /// <summary>This node's own address.</summary>
    private readonly Address _node;

    /// <summary>A little less than the silence after which Akka would end the link itself, and keep its actors for days.</summary>
    private readonly TimeSpan _maxSilence;

    /// <summary>How the paths of the client's actors begin in this system.</summary>
    private readonly string _ownRoot;

    /// <summary>How they begin on the connection. Null until the client's handshake.</summary>
    private volatile string? _claimedRoot;


    /// <summary>The address that the caller has dialed, if that is not <see cref="_node"/>.</summary>
    private volatile Address? _alias;
    private volatile bool _isBackedUp;

    public ClientConnection(TcpConnection connection, IHandleEventListener akka, RemoteCaller caller, ActorSystem system)
    {
        _connection = connection;
        _akka = akka;
        _caller = caller;
        _node = connection.LocalAddress.WithProtocol($"akka.{connection.LocalAddress.Protocol}");
        _address = ClientAddress.New(_node.Protocol, caller.HasClientRole);
        _ownRoot = $"{_address}/";
        _permissions = ClientPermissions.Of(system);
        _log = AccessLog.OfRemoting(system);
        var detector = system.Settings.Config.GetConfig("akka.remote.transport-failure-detector");
        _maxSilence = detector.GetTimeSpan("acceptable-heartbeat-pause") + (detector.GetTimeSpan("heartbeat-interval") / 2);
        connection.PausesForReplies = true;
        _log.Introduce(_address, caller.Name, until: connection.WhenClosed);
    }

    private string WhyDenied => _caller.HasClientRole
        ? ClientPermissions.Denied
        : $"it has dialed an address other than {_node}, so it can reach only AkkaRaft's servers";

    public bool Write(ByteString payload)
    {
        var frame = Frame.Parser.ParseFrom(payload);
        var container = Container.Parser.ParseFrom(frame.Payload);
        if (container.Envelope?.Recipient is not { } recipient)
        {
            return _connection.Write(payload);
        }

        recipient.Path = _claimedRoot + recipient.Path[_ownRoot.Length..];
        if (_alias is not null)
        {
            ShowAlias(container.Envelope);
        }

        var isWritten = _connection.Write(FrameOf(container).ToByteString());

        // Akka keeps each reply that does not fit, without a limit. Only the end of the connection frees them.
        var isBackedUp = !isWritten;
        if (isBackedUp != _isBackedUp)
        {
            _isBackedUp = isBackedUp;
            _connection.CloseAfter(isBackedUp ? MaxBackedUp : _maxSilence);
        }

        return isWritten;
    }

    public void Notify(IHandleEvent ev)
    {
        if (ev is not InboundPayload inbound)
        {
            // The address is never used again. For any other reason than a shutdown, Akka would keep its actors for it.
            _akka.Notify(new Disassociated(DisassociateInfo.Shutdown));
            return;
        }

        try
        {
            var frame = Frame.Parser.ParseFrom(inbound.Payload);
            var admitted = frame.Control is { } control ? Admit(control) : Admit(Container.Parser.ParseFrom(frame.Payload));
            if (admitted is not null)
            {
                Pass(admitted);
            }
        }
        catch (InvalidProtocolBufferException cause)
        {
            Refuse("a malformed frame", cause.Message);
            _connection.Close();
        }
    }

    private static Frame FrameOf(Container container) => new() { Payload = container.ToByteString() };

    /// <summary>Renames the sender and the result of <c>ResolveOne</c>, because the caller may not reach the node's own address.</summary>
    private void ShowAlias(Envelope envelope)
    {
        envelope.Sender?.Path = Renamed(envelope.Sender.Path);
        if (envelope.Message is { SerializerId: ClientPermissions.MiscSerializerId, Manifest: ClientPermissions.IdentityManifest } message)
        {
            var identity = IdentifyAnswer.Parser.ParseFrom(message.Data);
            identity.Subject = Renamed(identity.Subject);
            message.Data = identity.ToByteString();
        }

        string Renamed(string path) => path.Replace($"{_node}/", $"{_alias}/", StringComparison.Ordinal);
    }

    private void Pass(Frame frame)
    {
        if (!_isBackedUp)
        {
            _connection.CloseAfter(_maxSilence);
        }

        _akka.Notify(new InboundPayload(frame.ToByteString()));
    }

    private Frame Admit(Control control)
    {
        switch (control)
        {
            case { Kind: ControlKind.Associate, Greeting: { Origin: { } claimed } greeting } when _claimedRoot is null:
                // A handshake names the transport's protocol. Akka puts "akka." before it in the paths of actors.
                _claimedRoot = $"akka.{claimed.Protocol}://{claimed.System}@{claimed.Host}:{claimed.Port}/";
                return Frames.Greeting(_address.WithProtocol(_connection.LocalAddress.Protocol), greeting.Uid);
            case { Kind: ControlKind.Heartbeat }:
                return Heartbeat;
            default:
                // This includes the news of a quarantine. Applications restart when they get that, and a client must not cause it.
                return ShuttingDown;
        }
    }

    /// <summary>
    /// Returns the frame for Akka, or null. It never has an acknowledgement, because servers send clients no system messages.
    /// </summary>
    private Frame? Admit(Container container)
    {
        if (container.Envelope is not { Recipient: { } recipient, Message: { } message } envelope)
        {
            return null;
        }

        if (envelope.Sequence != NotNumbered)
        {
            // Without an acknowledgement, the client would repeat the message until it gives up on this node.
            Refuse("a system message, such as a watch,", WhyDenied);
            _connection.Write(FrameOf(new Container { Acknowledgement = new Acknowledgement { UpTo = envelope.Sequence } }).ToByteString());
            return null;
        }

        if (SenderOf(envelope) is not { } sender)
        {
            Refuse("a message", $"its sender, {envelope.Sender.Path}, is not an actor of the client's own system");
            return null;
        }

        if (!ActorPath.TryParse(recipient.Path, out var anchor) || anchor.Address.System != _node.System || anchor.Address.HasLocalScope)
        {
            Refuse($"a message for {recipient.Path}", $"this node's address is {_node}");
            return null;
        }

        if (anchor.Address != _node)
        {
            _alias = anchor.Address;
            recipient.Path = _node + anchor.ToStringWithoutAddress() + (anchor.Uid == 0 ? "" : $"#{anchor.Uid}");
        }

        var rebuilt = new Envelope { Recipient = recipient, Message = message, Sender = sender, Sequence = NotNumbered };
        return IsAllowed(anchor, message) ? FrameOf(new Container { Envelope = rebuilt }) : null;
    }

    /// <summary>Returns the sender under the client's address. Even a message without one gets that, because it shows the role.</summary>
    private Reference? SenderOf(Envelope envelope)
    {
        if (envelope.Sender is not { Path: var claimed })
        {
            return new Reference { Path = $"{_ownRoot}deadLetters" };
        }

        if (_claimedRoot is not { } root || !claimed.StartsWith(root, StringComparison.Ordinal))
        {
            return null;
        }

        var path = _ownRoot + claimed[root.Length..];
        return ActorPath.TryParse(path, out var parsed) && parsed.Address == _address ? new Reference { Path = path } : null;
    }

    private bool IsAllowed(ActorPath anchor, Serialized message)
    {
        List<string> path = anchor is RootActorPath ? [] : [.. anchor.Elements];
        var hasOnlyNames = true;
        if (message.SerializerId == SelectionSerializerId)
        {
            var selection = Selection.Parser.ParseFrom(message.Data);
            path.AddRange(selection.Steps.Select(step => step.Text));
            hasOnlyNames = selection.Steps.All(step => step.Kind == StepKind.Name || ClientPermissions.IsAllowedPattern(step));
            message = selection.Message ?? message;
        }

        if (_alias is not null && ClientPermissions.NeedsOwnAddress(message))
        {
            // The name may belong to a node that has moved. The sender looks it up again only for a new connection.
            Refuse($"a message for {_alias}", $"members and proxies must use this node's own address, which is {_node}");
            _connection.Close();
            return false;
        }

        var delivery = hasOnlyNames
            ? _permissions.Judge(path, message, isOperator: !_caller.HasClientRole)
            : ClientPermissions.Delivery.Refuse;
        if (delivery == ClientPermissions.Delivery.Refuse)
        {
            var what = $"a message for /{string.Join('/', path)} (serializer {message.SerializerId}, manifest '{message.Manifest}')";
            Refuse(what, WhyDenied);
        }

        return delivery == ClientPermissions.Delivery.Deliver;
    }

    private void Refuse(string what, string why) => _log.Refused(RefusalKind.Role, AccessLog.CallerOf(_caller.Name), what, why);
}
