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

    /// <summary>The size of the little-endian length prefix that starts each frame.</summary>
    private const int LengthBytes = sizeof(int);

    /// <summary>The send buffer's limit in bytes. A larger frame is accepted only if the buffer is empty.</summary>
    private const int MaxUnsent = 16 * 1024 * 1024;

    /// <summary>The first two bytes of a TLS handshake, read as the low bytes of a frame length.</summary>
    private const uint TlsHandshake = 0x0316;

    private readonly Socket _socket;
    private readonly EventLoop _loop;
    private readonly ILoggingAdapter _log;
    private readonly Action<TcpConnection> _onClosed;
    private readonly int _maxFrameBytes;
    private readonly ByteQueue _incomplete = new();
    private readonly ByteQueue _unsent = new();
    private readonly Lock _sending = new();
    private SendState _state;
    private bool _isClosed;
    private long _readAfterRuns;
    private IHandleEventListener? _listener;

    public TcpConnection(
        Socket socket, EventLoop loop, int maxFrameBytes, Address local, Address remote, ILoggingAdapter log,
        Action<TcpConnection> onClosed)
        : base(local, remote)
    {
        _socket = socket;
        _loop = loop;
        _maxFrameBytes = maxFrameBytes;
        _log = log;
        _onClosed = onClosed;

        // Read only once Akka has registered its listener, so that no frame is lost.
        ReadHandlerSource.Task.ContinueWith(
            listener => OnLoop(() => Start(listener.Result)),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    /// <summary>The connection's id in the event loop, or 0 until the loop watches it.</summary>
    public int Number { get; set; }

    public nint Descriptor => _socket.Handle;

    public override bool Write(ByteString payload)
    {
        lock (_sending)
        {
            if (_isClosed || (_unsent.Count > 0 && _unsent.Count + payload.Length > MaxUnsent))
            {
                return false;
            }

            var frame = _unsent.Append(LengthBytes + payload.Length);
            BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
            payload.Span.CopyTo(frame[LengthBytes..]);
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

        // One read can bring more work than the loop does between two polls. A flood would pile up in mailboxes, and delay the heartbeats
        // that pass through them. So it stays in the socket, where it slows down its sender. Each poll reports the unread bytes again.
        if ((events & ~EpollEvents.Writable) != 0 && !_isClosed && _loop.HasCaughtUp(_readAfterRuns))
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
                var sent = _socket.Send(_unsent.Bytes, SocketFlags.None, out _);
                if (sent <= 0)
                {
                    // The socket's buffer is full or the connection is broken. Read() detects a broken connection.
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
            _unsent.Discard(_unsent.Count);
        }

        if (Number != 0)
        {
            _loop.Remove(this);
        }

        _socket.Dispose();
        _incomplete.Discard(_incomplete.Count);
        _onClosed(this);
    }

    private void OnLoop(Action action)
    {
        var isQueued = _loop.TryExecute(new ActionRunnable(action));
        if (!isQueued && Number == 0)
        {
            // The loop is stopping. It closes only the connections that it watches, so close this one here.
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
            _log.Error(cause, "Closing the connection with {0}, because it cannot be added to epoll: {1}", RemoteAddress, cause.Message);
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
        if (_incomplete.Count > 0)
        {
            bytes.CopyTo(_incomplete.Append(bytes.Length));
            var left = DeliverFrames(_incomplete.Bytes).Length;
            _incomplete.Discard(_incomplete.Count - left);
            return;
        }

        var rest = DeliverFrames(bytes);
        if (!rest.IsEmpty)
        {
            rest.CopyTo(_incomplete.Append(rest.Length));
        }
    }

    /// <summary>Delivers all complete frames to the listener, and returns the remaining bytes.</summary>
    private ReadOnlySpan<byte> DeliverFrames(ReadOnlySpan<byte> bytes)
    {
        uint length;
        var frames = 0;
        while (BinaryPrimitives.TryReadUInt32LittleEndian(bytes, out length)
            && length <= _maxFrameBytes && length <= bytes.Length - LengthBytes)
        {
            _listener!.Notify(new InboundPayload(ByteString.CopyFrom(bytes.Slice(LengthBytes, (int)length))));
            bytes = bytes[(LengthBytes + (int)length)..];
            frames++;
        }

        _readAfterRuns = _loop.RunsAfter(frames);
        if (length <= _maxFrameBytes)
        {
            return bytes;
        }

        if ((length & 0xFFFF) == TlsHandshake)
        {
            _log.Info("{0} uses TLS, but akka.remote.dot-netty.tcp.enable-ssl is off. Closing the connection.", RemoteAddress);
        }
        else
        {
            _log.Error(
                "{0} sent a frame of {1} bytes, more than akka.remote.dot-netty.tcp.maximum-frame-size. The connection is closed.",
                RemoteAddress, length);
        }

        End(DisassociateInfo.Unknown);
        return [];
    }

    private void End(DisassociateInfo why)
    {
        Close();
        _listener!.Notify(new Disassociated(why));
    }
}
