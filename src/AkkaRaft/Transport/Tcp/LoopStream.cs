using System.Net.Sockets;
using Akka.Dispatch;

namespace AkkaRaft.Transport;

/// <summary>
/// A socket as a stream that waits on the <see cref="EventLoop"/>. It allows one read and one write at a time, from any thread. It ignores
/// cancellation tokens: dispose of the stream to end a wait.
/// </summary>
internal sealed class LoopStream : Stream
{
    /// <summary>How much a connection may read before the others get their turn. It is a frame of Akka's default maximum size.</summary>
    public const int BytesPerPoll = 128 * 1024;

    private readonly Socket _socket;
    private readonly EventLoop _loop;
    private readonly int _number;
    private readonly Lock _gate = new();
    private TaskCompletionSource? _readable;
    private TaskCompletionSource? _writable;
    private EpollEvents _watched;
    private bool _isClosed;

    /// <summary>How much may still be read before the next wait. Only the reader uses it.</summary>
    private int _allowance;

    private int _frames;
    private long _readAfterRuns;

    public LoopStream(Socket socket, EventLoop loop)
    {
        socket.Blocking = false;
        _socket = socket;
        _loop = loop;
        _number = loop.Add(this);
    }

    /// <summary>
    /// Whether a reader or writer continues on the loop's thread, instead of the thread pool. Leave it off during a TLS handshake, whose
    /// signatures would delay the heartbeats.
    /// </summary>
    public bool ContinuesOnLoop { get; set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Reads from the socket. With an empty buffer, it only waits until there is something to read.</summary>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (_allowance <= 0)
            {
                await WaitAsync(ref _readable, EpollEvents.Readable).ConfigureAwait(false);
                _allowance = BytesPerPoll;
            }

            if (buffer.IsEmpty)
            {
                return 0;
            }

            var count = _socket.Receive(buffer.Span, SocketFlags.None, out var error);

            // A short read has emptied the socket, so another one would be a wasted call.
            _allowance = count < buffer.Length ? 0 : _allowance - count;
            if (Succeeded(error))
            {
                return count;
            }
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var count = _socket.Send(buffer.Span, SocketFlags.None, out var error);
            if (Succeeded(error))
            {
                buffer = buffer[count..];
            }
            else
            {
                await WaitAsync(ref _writable, EpollEvents.Writable).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Runs an action on the loop, after the work that may write more. Returns false if the loop has ended.</summary>
    public bool TryPost(Action action)
    {
        if (!_loop.IsCurrent)
        {
            return _loop.TryExecute(new ActionRunnable(action));
        }

        _loop.RunBeforePoll(action);
        return true;
    }

    /// <summary>Records that the reader has given the loop a frame to handle.</summary>
    public void OnFrame() => _frames++;

    /// <summary>Continues the reader and the writer. Only the loop calls this.</summary>
    public void OnReady(EpollEvents events)
    {
        // An error or a hang-up has neither flag, and concerns both.
        if ((events & ~EpollEvents.Readable) != 0)
        {
            Take(ref _writable, EpollEvents.Writable)?.SetResult();
        }

        // One read can bring more work than the loop does between two polls. A flood would pile up in mailboxes, and delay the heartbeats
        // that pass through them. So it stays in the socket, where it slows down its sender. Each poll reports the unread bytes again.
        if ((events & ~EpollEvents.Writable) != 0 && _loop.HasCaughtUp(_readAfterRuns))
        {
            _frames = 0;
            Take(ref _readable, EpollEvents.Readable)?.SetResult();
            _readAfterRuns = _loop.RunsAfter(_frames);
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        TaskCompletionSource?[] waiters;
        lock (_gate)
        {
            Watch(default);
            _isClosed = true;
            waiters = [_readable, _writable];
            _readable = null;
            _writable = null;
        }

        _loop.Remove(_number);
        _socket.Dispose();
        foreach (var waiter in waiters)
        {
            waiter?.SetException(new ObjectDisposedException(nameof(LoopStream)));
        }

        base.Dispose(disposing);
    }

    /// <summary>Returns false if the call would have blocked.</summary>
    private static bool Succeeded(SocketError error)
    {
        if (error is SocketError.Success or SocketError.WouldBlock)
        {
            return error == SocketError.Success;
        }

        var cause = new SocketException((int)error);
        throw new IOException(cause.Message, cause);
    }

    private Task WaitAsync(ref TaskCompletionSource? waiter, EpollEvents awaited)
    {
        using var scope = _gate.EnterScope();
        ObjectDisposedException.ThrowIf(_isClosed, this);
        Watch(_watched | awaited);
        waiter = new TaskCompletionSource(ContinuesOnLoop ? default : TaskCreationOptions.RunContinuationsAsynchronously);
        return waiter.Task;
    }

    /// <summary>
    /// Returns who waits for an event. If nobody does, it stops watching for the event, or each poll would return at once. A reader usually
    /// waits again before the next poll, so this is rare.
    /// </summary>
    private TaskCompletionSource? Take(ref TaskCompletionSource? waiter, EpollEvents occurred)
    {
        using var scope = _gate.EnterScope();
        var taken = waiter;
        waiter = null;
        if (taken is null)
        {
            Watch(_watched & ~occurred);
        }

        return taken;
    }

    private void Watch(EpollEvents events)
    {
        if (events != _watched)
        {
            _loop.Watch(_socket.Handle, _number, _watched, events);
            _watched = events;
        }
    }
}
