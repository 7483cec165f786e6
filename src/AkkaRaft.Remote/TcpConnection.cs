using System.Buffers.Binary;
using System.ComponentModel;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace AkkaRaft.Remote;

/// <summary>Buffers frames and sends them in batches. OnReady, Flush and Close run on the loop's thread while the loop is alive.</summary>
internal sealed class TcpConnection : AssociationHandle
{
    private enum SendState
    {
        Idle,

        FlushDue,

        AwaitsRoom,
    }

    /// <summary>In bytes. A larger frame is accepted only if the buffer is empty.</summary>
    private const int MaxUnsent = 16 * 1024 * 1024;

    /// <summary>The first two bytes of a TLS handshake, read as the low bytes of a frame length.</summary>
    private const uint TlsHandshake = 0x0316;

    private readonly Socket _socket;
    private readonly EventLoop _loop;
    private readonly ILoggingAdapter _log;
    private readonly Action<TcpConnection> _onClosed;
    private readonly FrameReader _frames;
    private readonly ByteQueue _unsent = new();
    private readonly Lock _sending = new();
    private SendState _state;
    private bool _isClosed;
    private IHandleEventListener? _listener;

    public TcpConnection(
        Socket socket, EventLoop loop, int maxFrameBytes, (Address Local, Address Remote) addresses, ILoggingAdapter log,
        Action<TcpConnection> onClosed)
        : base(addresses.Local, addresses.Remote)
    {
        _socket = socket;
        _loop = loop;
        _frames = new FrameReader(maxFrameBytes, frame => _listener!.Notify(new InboundPayload(frame)));
        _log = log;
        _onClosed = onClosed;
        Descriptor = socket.Handle;
        ReadHandlerSource.Task.ContinueWith(
            listener => OnLoop(() => Start(listener.Result)),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    /// <summary>0 until the loop watches this connection.</summary>
    public int Number { get; set; }

    public nint Descriptor { get; }

    public override bool Write(ByteString payload)
    {
        lock (_sending)
        {
            if (_isClosed || (_unsent.Count > 0 && _unsent.Count + payload.Length > MaxUnsent))
            {
                return false;
            }

            var frame = _unsent.Append(FrameReader.LengthBytes + payload.Length);
            BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
            payload.Span.CopyTo(frame[FrameReader.LengthBytes..]);
            if (_state != SendState.Idle)
            {
                return true;
            }

            _state = SendState.FlushDue;
        }

        if (_loop.IsCurrent)
        {
            _loop.FlushLater(this);
        }
        else
        {
            OnLoop(Flush);
        }

        return true;
    }

#pragma warning disable CS0672, CS0618 // Akka calls the overload with a reason, which delegates to this one.
    public override void Disassociate() => OnLoop(() =>
#pragma warning restore CS0672, CS0618
    {
        Flush();
        Close();
    });

    public void OnReady(EpollEvents events)
    {
        if ((events & EpollEvents.Writable) != 0)
        {
            Flush();
        }

        if ((events & ~EpollEvents.Writable) != 0 && !_isClosed)
        {
            Read();
        }
    }

    public void Flush()
    {
        lock (_sending)
        {
            if (_isClosed)
            {
                return;
            }

            while (_unsent.Count > 0)
            {
                var sent = _socket.Send(_unsent.Bytes, SocketFlags.None, out var error);
                if (error != SocketError.Success)
                {
                    // The socket is full or broken. Read() detects the latter.
                    break;
                }

                _unsent.Discard(sent);
            }

            var wasWaiting = _state == SendState.AwaitsRoom;
            _state = _unsent.Count > 0 ? SendState.AwaitsRoom : SendState.Idle;
            if (Number != 0 && (wasWaiting || _state == SendState.AwaitsRoom))
            {
                _loop.WaitForRoom(this, _state == SendState.AwaitsRoom);
            }
        }
    }

    public void Close()
    {
        lock (_sending)
        {
            if (_isClosed)
            {
                return;
            }

            _isClosed = true;
            _unsent.Clear();
        }

        if (Number != 0)
        {
            _loop.Remove(this);
        }

        _socket.Dispose();
        _frames.Clear();
        _onClosed(this);
    }

    private void OnLoop(Action action)
    {
        if (!_loop.TryExecute(new ActionRunnable(action)) && Number == 0)
        {
            // The loop is stopping, and closes only the connections that it watches.
            Close();
        }
    }

    private void Start(IHandleEventListener listener)
    {
        if (_isClosed)
        {
            listener.Notify(new Disassociated(DisassociateInfo.Unknown));
            return;
        }

        _listener = listener;
        try
        {
            _loop.Add(this);
        }
        catch (Win32Exception cause)
        {
            _log.Error(cause, "The connection with {0} cannot be watched and is closed: {1}", RemoteAddress, cause.Message);
            End(DisassociateInfo.Unknown);
            return;
        }

        Flush();
    }

    private void Read()
    {
        var buffer = _loop.ReadBuffer;
        var count = _socket.Receive(buffer, SocketFlags.None, out var error);
        switch (error)
        {
            case SocketError.WouldBlock:
                break;
            case SocketError.Success when count > 0:
                OnBytes(buffer.AsSpan(0, count));
                break;
            case SocketError.Success:
                End(DisassociateInfo.Unknown);
                break;
            default:
                _log.Info("The connection with {0} has ended: {1}", RemoteAddress, error);
                End(DisassociateInfo.Shutdown);
                break;
        }
    }

    private void OnBytes(ReadOnlySpan<byte> bytes)
    {
        if (_frames.Feed(bytes) is not { } tooLong)
        {
            return;
        }

        if ((tooLong & 0xFFFF) == TlsHandshake)
        {
            _log.Info("{0} speaks TLS, which is off here (akka.remote.dot-netty.tcp.enable-ssl). The connection is closed.", RemoteAddress);
        }
        else
        {
            _log.Error(
                "{0} sent a frame of {1} bytes, more than akka.remote.dot-netty.tcp.maximum-frame-size. The connection is closed.",
                RemoteAddress,
                tooLong);
        }

        End(DisassociateInfo.Unknown);
    }

    private void End(DisassociateInfo why)
    {
        Close();
        _listener!.Notify(new Disassociated(why));
    }
}
