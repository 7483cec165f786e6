using Akka.Actor;
using Akka.Remote;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace AkkaRaft.Transport;

/// <summary>
/// Decides whether Akka gets an accepted connection as it is, or through a <see cref="ClientConnection"/>. That is needed for a client's
/// certificate, and for any caller that has dialed an address other than this node's own, such as a forwarded port.
/// </summary>
/// <remarks>
/// Only the first message shows which address was dialed. But Akka must not see the handshake before that is known, because it would stop
/// reading the caller's other connection. So this class answers the handshake itself, and passes it on with the first message.
/// </remarks>
internal sealed class InboundConnection : AssociationHandle, IHandleEventListener
{
    private readonly TcpConnection _connection;
    private readonly RemoteCaller _caller;
    private readonly ActorSystem _system;
    private readonly TimeSpan _maxHold;
    private readonly Action<ByteString> _inspect;
    private readonly Lock _gate = new();
    private volatile ClientConnection? _client;
    private ByteString? _heldHandshake;
    private bool _hasReceived;
    private bool _dropsNextWrite;
    private bool _isPeer;

    /// <param name="connection">The connection, after its TLS handshake if there is one.</param>
    /// <param name="caller">Who has opened it.</param>
    /// <param name="system">The server's actor system.</param>
    /// <param name="handshakeTimeout">How long Akka waits for the handshake.</param>
    public InboundConnection(TcpConnection connection, RemoteCaller caller, ActorSystem system, TimeSpan handshakeTimeout)
        : base(connection.LocalAddress, connection.RemoteAddress)
    {
        _connection = connection;
        _caller = caller;
        _system = system;
        _maxHold = handshakeTimeout / 2;
        _inspect = SystemMessageUse.Of(system).Inspect(LocalAddress.Protocol);
        ReadHandlerSource.Task.ContinueWith(
            _ => connection.ReadHandlerSource.SetResult(this),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private IHandleEventListener Akka => ReadHandlerSource.Task.Result;

    public override bool Write(ByteString payload)
    {
        if (_dropsNextWrite)
        {
            // This is Akka's answer to the handshake, and the caller has one already.
            _dropsNextWrite = false;
            return true;
        }

        if (_client is { } client)
        {
            return client.Write(payload);
        }

        _inspect(payload);
        return _connection.Write(payload);
    }

#pragma warning disable CS0672, CS0618 // Akka calls the overload with a reason, which delegates to this one.
    public override void Disassociate() => _connection.Disassociate();
#pragma warning restore CS0672, CS0618

    public void Notify(IHandleEvent ev)
    {
        if (_isPeer || _client is not null || ev is not InboundPayload frame)
        {
            Pass(ev);
        }
        else if (_hasReceived)
        {
            OnFrameAfterHandshake(frame);
        }
        else
        {
            _hasReceived = true;
            OnFirstFrame(frame);
        }
    }

    private void OnFirstFrame(InboundPayload frame)
    {
        var isHandshake = Frames.GreetingIn(frame.Payload) is not null;
        if (isHandshake)
        {
            _dropsNextWrite = true;
            _connection.Write(Frames.Greeting(LocalAddress, (ulong)AddressUidExtension.Uid(_system)).ToByteString());
        }

        if (_caller.HasClientRole)
        {
            _client = new ClientConnection(_connection, Akka, _caller, _system);
        }
        else if (isHandshake)
        {
            // A large first message may take longer than Akka waits.
            _heldHandshake = frame.Payload;
            Task.Delay(_maxHold).ContinueWith(_ => PassHandshake(isAlias: false), TaskScheduler.Default);
            return;
        }

        Pass(frame);
    }

    private void OnFrameAfterHandshake(InboundPayload frame)
    {
        var dialed = Frames.RecipientIn(frame.Payload)?.WithProtocol(LocalAddress.Protocol);
        var isAlias = dialed is not null && dialed != LocalAddress;
        PassHandshake(isAlias);
        if (isAlias && _client is null)
        {
            // Akka has the handshake already, and would drop all messages. Let the caller begin again.
            _connection.Close();
            return;
        }

        _isPeer = dialed == LocalAddress;
        Pass(frame);
    }

    private void PassHandshake(bool isAlias)
    {
        using var scope = _gate.EnterScope();
        if (_heldHandshake is not { } handshake || _connection.WhenClosed.IsCompleted)
        {
            return;
        }

        _heldHandshake = null;
        if (isAlias)
        {
            _client = new ClientConnection(_connection, Akka, _caller, _system);
        }
        else
        {
            var claimed = Frames.AddressOf(Frames.GreetingIn(handshake)!.Origin);
            AccessLog.OfRemoting(_system).Introduce(claimed, _caller.Name, until: _connection.WhenClosed);
        }

        Pass(new InboundPayload(handshake));
    }

    private void Pass(IHandleEvent ev)
    {
        if (_client is null && ev is InboundPayload frame)
        {
            _inspect(frame.Payload);
        }

        (_client ?? Akka).Notify(ev);
    }
}

/// <summary>Who has opened a connection. <c>Name</c> has its IP address and its certificate, for the log.</summary>
internal sealed record RemoteCaller(string Name, bool HasClientRole);
