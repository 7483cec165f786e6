using System.Buffers.Binary;
using System.ComponentModel;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using AkkaRaft.Dispatch;
using Google.Protobuf;

namespace AkkaRaft.Transport;

/// <summary>Carries Akka's frames over a socket, with or without TLS, and sends them in batches. Thread-safe.</summary>
#pragma warning disable CA1001 // Close disposes of the fields. Akka.Remote knows no other way to end a connection than Disassociate.
internal sealed class TcpConnection : AssociationHandle
#pragma warning restore CA1001
{
    /// <summary>The first byte of a TLS handshake.</summary>
    public const byte TlsHandshakeType = 0x16;

    /// <summary>The size of the little-endian length prefix that starts each frame.</summary>
    private const int LengthBytes = sizeof(int);

    private const int ReadBytes = 64 * 1024;

    /// <summary>The send buffer's limit in bytes. A larger frame is accepted only if the buffer is empty.</summary>
    private const int MaxUnsent = 16 * 1024 * 1024;

    /// <summary>See <see cref="PausesForReplies"/>.</summary>
    private const int MaxUnsentReplies = 1024 * 1024;

    /// <summary>The first two bytes of a TLS handshake, read as the low bytes of a frame length.</summary>
    private const uint TlsHandshake = 0x0300 | TlsHandshakeType;

    /// <summary>How long the last frames may take. It is the default of <c>akka.remote.flush-wait-on-shutdown</c>.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(2);

    /// <summary>How long Akka may take to register its listener. It never does if its own handshake timer has already fired.</summary>
    private static readonly TimeSpan ListenerTimeout = TimeSpan.FromMinutes(1);

    private readonly Socket _socket;
    private readonly LoopStream? _onLoop;
    private readonly ILoggingAdapter _log;
    private readonly int _maxFrameBytes;
    private readonly Timer _deadline;
    private readonly Action _flush;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private Stream _stream;

    /// <summary>The frames that wait for the next write.</summary>
    private ByteQueue _unsent = new();

    /// <summary>The frames of the current write. They belong to <see cref="FlushAsync"/>.</summary>
    private ByteQueue _sending = new();

    private TaskCompletionSource? _flushed;
    private bool _isFlushing;
    private bool _hasWritten;
    private volatile bool _hasReceived;
    private volatile bool _isClosing;

    /// <param name="socket">A connected socket, which the connection owns from now on.</param>
    /// <param name="loop">The event loop, or null to use .NET's asynchronous sockets.</param>
    /// <param name="maxFrameBytes">The largest frame that is accepted.</param>
    /// <param name="local">The transport's address.</param>
    /// <param name="remote">The address that was dialed, or the caller's IP address and port.</param>
    /// <param name="log">Gets the reason why the connection ends.</param>
    public TcpConnection(Socket socket, EventLoop? loop, int maxFrameBytes, Address local, Address remote, ILoggingAdapter log)
        : base(local, remote)
    {
        _socket = socket;
        _onLoop = loop is null ? null : new LoopStream(socket, loop);
        _stream = (Stream?)_onLoop ?? new NetworkStream(socket, ownsSocket: true);
        _maxFrameBytes = maxFrameBytes;
        _log = log;
        _deadline = new Timer(_ => Close());
        _flush = () => _ = FlushAsync();
    }

    public Task WhenClosed => _closed.Task;

    /// <summary>The other end's host and port.</summary>
    public string Endpoint => $"{RemoteAddress.Host}:{RemoteAddress.Port}";

    public bool HasReceived => _hasReceived;

    /// <summary>Gets the first frame, or null if the peer ends the connection without one. The frame is empty if it is too long.</summary>
    public Action<ByteString?>? OnFirstFrame { get; set; }

    /// <summary>
    /// Whether to read nothing while the peer does not take its replies, which Akka would queue without a limit. Set it only for a client:
    /// two members that both paused would wait for each other.
    /// </summary>
    public bool PausesForReplies { get; set; }

    /// <summary>
    /// Waits for the first byte, and leaves it in the socket. Returns null if the peer closes the connection without one.
    /// </summary>
    public async Task<byte?> PeekAsync()
    {
        var first = new byte[1];
        _ = await _stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);
        return _socket.Receive(first, SocketFlags.Peek, out _) > 0 ? first[0] : null;
    }

    /// <summary>Puts TLS over the socket. The caller must complete the handshake before it calls <see cref="Open"/>.</summary>
    public SslStream Encrypt()
    {
        using var scope = _gate.EnterScope();
        var tls = new SslStream(_stream);
        _stream = tls;
        return tls;
    }

    /// <summary>Puts TLS over the socket of an incoming connection, and does the handshake in the turns of a worker.</summary>
    public Task EncryptAsServerAsync(SslServerAuthenticationOptions options, FairWorker handshakes)
    {
        using var scope = _gate.EnterScope();
        var below = new HandshakeStream(_stream, handshakes, RemoteAddress.Host!);
        var tls = new SslStream(below);
        _stream = tls;
        return below.HandshakeAsync(() => tls.AuthenticateAsServerAsync(options));
    }

    /// <summary>Begins to read as soon as Akka has registered its listener. Reading earlier would lose the first frame.</summary>
    public void Open()
    {
        _onLoop?.ContinuesOnLoop = true;
        CloseAfter(ListenerTimeout);
        _ = ReadAsync();
    }

    public override bool Write(ByteString payload)
    {
        lock (_gate)
        {
            if (_isClosing)
            {
                // Akka takes a refused handshake for a busy transport, and would ignore the connection's end until its timeout.
                var isHandshake = !_hasWritten;
                _hasWritten = true;
                return isHandshake;
            }

            var unsent = _unsent.Count + _sending.Count;
            if (unsent > 0 && unsent + payload.Length > MaxUnsent)
            {
                return false;
            }

            var frame = _unsent.Append(LengthBytes + payload.Length);
            BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
            payload.Span.CopyTo(frame[LengthBytes..]);
            _hasWritten = true;
            if (_isFlushing)
            {
                return true;
            }

            _isFlushing = true;
        }

        // The flush runs later, so that the frames which Akka writes until then share one system call.
        if (_onLoop is null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static flush => flush(), _flush, preferLocal: false);
        }
        else if (!_onLoop.TryPost(_flush))
        {
            Close();
        }

        return true;
    }

    /// <summary>
    /// Sends the remaining frames, and lets the peer close the connection. Closing it here would reset it if bytes were still arriving, and
    /// the peer could lose the last frames.
    /// </summary>
#pragma warning disable CS0672, CS0618 // Akka calls the overload with a reason, which delegates to this one.
    public override void Disassociate()
#pragma warning restore CS0672, CS0618
    {
        lock (_gate)
        {
            if (_isClosing)
            {
                return;
            }

            if (_hasWritten)
            {
                _deadline.Change(Linger, Timeout.InfiniteTimeSpan);
                _isClosing = true;
                EndSendingIfDone();
                return;
            }
        }

        Close();
    }

    /// <summary>Sets the time after which the connection is closed, in place of an earlier one.</summary>
    public void CloseAfter(TimeSpan time)
    {
        using var scope = _gate.EnterScope();
        if (!_isClosing)
        {
            _deadline.Change(time, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Ends the connection at once. Akka's listener is told.</summary>
    public void Close()
    {
        lock (_gate)
        {
            if (!_closed.TrySetResult())
            {
                return;
            }

            _isClosing = true;
            _unsent.Discard(_unsent.Count);
            _flushed?.TrySetResult();
            _deadline.Dispose();
        }

        _stream.Dispose();
    }

    /// <summary>
    /// Whether an exception says that the connection is broken or closed. Epoll reports a lack of memory as a Win32 error.
    /// </summary>
    internal static bool IsEnd(Exception cause) =>
        cause is IOException or ObjectDisposedException or Win32Exception or AuthenticationException;

    private async Task FlushAsync()
    {
        try
        {
            while (TakeUnsent())
            {
                await _stream.WriteAsync(_sending.Bytes).ConfigureAwait(false);
                _sending.Discard(_sending.Count);
            }
        }
        catch (Exception cause) when (IsEnd(cause))
        {
            // The reader gets the same error and reports it, but only after the frames in which the peer may say why it has left.
            CloseAfter(Linger);
        }
    }

    /// <summary>Moves the waiting frames to <see cref="_sending"/>. If there are none, the flush ends.</summary>
    private bool TakeUnsent()
    {
        using var scope = _gate.EnterScope();
        if (_unsent.Count == 0)
        {
            _isFlushing = false;
            _flushed?.TrySetResult();
            EndSendingIfDone();
            return false;
        }

        var empty = _sending;
        _sending = _unsent;
        _unsent = empty;
        return true;
    }

    private void EndSendingIfDone()
    {
        if (!_isClosing || _isFlushing || WhenClosed.IsCompleted)
        {
            return;
        }

        try
        {
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception cause) when (IsEnd(cause))
        {
            // The peer has gone already, which the reader sees too.
            _log.Debug("The connection with {0} was already broken at its end: {1}", RemoteAddress, cause.Message);
        }
    }

    private async Task ReadAsync()
    {
        // Yield, or the first reads would run inside the actor that registers the listener.
        var listener = await ReadHandlerSource.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        CloseAfter(Timeout.InfiniteTimeSpan);
        var why = DisassociateInfo.Unknown;
        try
        {
            await ReadFramesAsync(listener).ConfigureAwait(false);
        }
        catch (Exception cause) when (IsEnd(cause))
        {
            if (!_isClosing)
            {
                _log.Info("The connection with {0} has ended: {1}", RemoteAddress, cause.GetBaseException().Message);
                why = DisassociateInfo.Shutdown;
            }
        }
        catch (Exception cause)
        {
            _log.Error(cause, "Closing the connection with {0}, because a frame could not be handled.", RemoteAddress);
        }

        if (!_isClosing)
        {
            NoteFirstFrame(null);
        }

        Close();
        listener.Notify(new Disassociated(why));
    }

    private async Task ReadFramesAsync(IHandleEventListener listener)
    {
        var received = new ByteQueue();
        do
        {
            await WhenRepliesAreTaken().ConfigureAwait(false);

            // Wait without a buffer, because most connections are idle.
            _ = await _stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);
            var count = await _stream.ReadAsync(received.Reserve(ReadBytes)).ConfigureAwait(false);
            if (count == 0)
            {
                return;
            }

            received.Commit(count);
        }
        while (DeliverFrames(received, listener));
    }

    private Task WhenRepliesAreTaken()
    {
        if (!PausesForReplies)
        {
            return Task.CompletedTask;
        }

        using var scope = _gate.EnterScope();
        if (_isClosing || !_isFlushing || _unsent.Count + _sending.Count <= MaxUnsentReplies)
        {
            return Task.CompletedTask;
        }

        _flushed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return _flushed.Task;
    }

    /// <summary>Delivers all complete frames to the listener. Returns false if the next frame is too long.</summary>
    private bool DeliverFrames(ByteQueue received, IHandleEventListener listener)
    {
        while (BinaryPrimitives.TryReadUInt32LittleEndian(received.Bytes.Span, out var length))
        {
            if (length > _maxFrameBytes)
            {
                LogTooLong(length);
                NoteFirstFrame(ByteString.Empty);
                return false;
            }

            if (length > received.Count - LengthBytes)
            {
                break;
            }

            if (!_isClosing)
            {
                var frame = ByteString.CopyFrom(received.Bytes.Span.Slice(LengthBytes, (int)length));
                NoteFirstFrame(frame);
                listener.Notify(new InboundPayload(frame));
                _onLoop?.OnFrame();
            }

            received.Discard(LengthBytes + (int)length);
        }

        return true;
    }

    private void NoteFirstFrame(ByteString? frame)
    {
        if (!_hasReceived)
        {
            _hasReceived = true;
            OnFirstFrame?.Invoke(frame);
        }
    }

    private void LogTooLong(uint length)
    {
        if ((length & 0xFFFF) == TlsHandshake && _stream is not SslStream)
        {
            _log.Info("{0} uses TLS, but akka.remote.dot-netty.tcp.enable-ssl is off. Closing the connection.", RemoteAddress);
            return;
        }

        _log.Error(
            "{0} sent a frame of {1} bytes, more than akka.remote.dot-netty.tcp.maximum-frame-size. The connection is closed.",
            RemoteAddress, length);
    }
}
