using System.Security.Cryptography;
using AkkaRaft.Client;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Writes a captured state at the pace of its download. Only the latest bytes are kept, in a ring buffer, so a backup needs no disk space.
/// The state machine's actor reads the parts, and the writer has a thread of its own.
/// </summary>
/// <param name="content">The captured state. This object disposes of it.</param>
/// <param name="tasks">Runs the writer.</param>
/// <param name="wake">Called on any thread when a part that was missing can be read.</param>
/// <param name="readTimeout">How long the writer waits for the next read before it fails.</param>
internal sealed class BackupStream(WriteSnapshot content, TaskScheduler tasks, Action wake, TimeSpan readTimeout) : ForwardStream
{
    /// <summary>How far the writer may pass the last requested byte.</summary>
    private const int ReadAheadBytes = 4 << 20;

    /// <summary>Enough for the read-ahead and for a client's whole window, whose parts it may request again.</summary>
    private const int BufferBytes = 2 * BackupDownload.MaxWindowBytes;

    /// <summary>How much is written after a missing part before the actor is woken, so that one turn serves many parts.</summary>
    private const int WakeAfterBytes = 512 * 1024;

    /// <summary>A spec has one thread, on which nothing may wait. Its backups stay in the buffer as a whole.</summary>
    private readonly bool _mayWait = tasks == TaskScheduler.Default;

    private readonly object _gate = new();
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private byte[] _buffer = new byte[1024];
    private long _written;
    private long _requested;
    private long _verified;
    private long _wakeAt = long.MaxValue;
    private bool _hasEnded;
    private bool _isStopped;
    private Task<string>? _writer;
    private Task? _verifier;

    public BackupTaken Taken { get; } = new(content.Header.LastIncludedIndex, content.Header.LastIncludedTerm);

    public bool HasFailed => _writer is { IsFaulted: true };

    /// <summary>Returns a part, or null if it has not been written yet. The last part comes only once the backup is verified.</summary>
    /// <exception cref="Exception">Whatever has stopped the writer.</exception>
    public BackupPart? TryRead(long offset, int length)
    {
        // A region captures hundreds of groups at once, and downloads them one by one. So only the first read takes a thread.
        _writer ??= StartWriter();
        var checksum = _writer.IsCompleted ? _writer.GetAwaiter().GetResult() : null;
        var end = offset + length;
        lock (_gate)
        {
            _requested = Math.Max(_requested, end);
            Monitor.PulseAll(_gate);
            if (end >= _written && checksum is null)
            {
                _wakeAt = Math.Min(_wakeAt, end + WakeAfterBytes);
                return null;
            }

            var data = new byte[Math.Clamp(_written - offset, 0, length)];
            CopyFrom(offset, data);
            return new BackupPart(data, end >= _written ? checksum! : "");
        }
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _hash.AppendData(buffer);
        lock (_gate)
        {
            var end = _written + buffer.Length;
            if (_mayWait && end > BufferBytes)
            {
                // The first bytes are about to be overwritten, so the check cannot wait for the end.
                _verifier ??= Task.Factory.StartNew(Verify, CancellationToken.None, TaskCreationOptions.LongRunning, tasks);
            }

            // The actor cannot end this wait if Apply is blocked on a lock that the user's WriteTo holds.
            WaitUntil(() => !_mayWait || (end - ReadAheadBytes <= _requested && end - BufferBytes <= _verified), readTimeout);
            Append(buffer);
            Monitor.PulseAll(_gate);
            if (_written < _wakeAt)
            {
                return;
            }

            _wakeAt = long.MaxValue;
        }

        wake();
    }

    /// <summary>Makes the writer fail at its next write, which may be much later. Returns the writer's task.</summary>
    public Task StopAsync()
    {
        Signal(() => _isStopped = true);

        // Only the writer disposes of the user's capture, which may throw.
        return _writer ??= StartWriter();
    }

    /// <summary>Stops the writer and waits for it, because the rows must not be closed under it.</summary>
    protected override void Dispose(bool disposing)
    {
        // The wait also runs a task that has not begun, which a spec's only thread would otherwise wait for forever. Nobody needs its
        // outcome.
        StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _hash.Dispose();
        base.Dispose(disposing);
    }

    private Task<string> StartWriter()
    {
        var writer = Task.Factory.StartNew(WriteAll, CancellationToken.None, TaskCreationOptions.LongRunning, tasks);
        writer.ContinueWith(_ => wake(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, tasks);
        return writer;
    }

    /// <summary>Writes and verifies the backup, and returns its SHA-256.</summary>
    private string WriteAll()
    {
        using var captured = content;
        try
        {
            content.WriteTo(this, content.Header);
        }
        finally
        {
            Signal(() => _hasEnded = true);
            _verifier?.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        }

        if (_verifier is null)
        {
            Verify();
        }

        _verifier?.GetAwaiter().GetResult();
        return Convert.ToHexStringLower(_hash.GetHashAndReset());
    }

    private void Verify()
    {
        try
        {
            using var written = new WrittenBytes(this);
            content.Verify(written);
        }
        finally
        {
            Signal(() => _verified = long.MaxValue);
        }
    }

    private int ReadToVerify(Span<byte> target)
    {
        lock (_gate)
        {
            WaitUntil(() => _verified < _written || _hasEnded, Timeout.InfiniteTimeSpan);
            var length = (int)Math.Min(target.Length, _written - _verified);
            CopyFrom(_verified, target[..length]);
            _verified += length;
            Monitor.PulseAll(_gate);
            return length;
        }
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        // The buffer grows only before it has wrapped around.
        while (_written + bytes.Length > _buffer.Length && !(_mayWait && _buffer.Length == BufferBytes))
        {
            Array.Resize(ref _buffer, 2 * _buffer.Length);
        }

        var start = (int)(_written % _buffer.Length);
        var beforeWrap = Math.Min(bytes.Length, _buffer.Length - start);
        bytes[..beforeWrap].CopyTo(_buffer.AsSpan(start));
        bytes[beforeWrap..].CopyTo(_buffer);
        _written += bytes.Length;
    }

    private void CopyFrom(long offset, Span<byte> target)
    {
        if (offset < _written - _buffer.Length)
        {
            throw new InvalidOperationException($"the part at offset {offset} is no longer kept");
        }

        var start = (int)(offset % _buffer.Length);
        var beforeWrap = Math.Min(target.Length, _buffer.Length - start);
        _buffer.AsSpan(start, beforeWrap).CopyTo(target);
        _buffer.AsSpan(0, target.Length - beforeWrap).CopyTo(target[beforeWrap..]);
    }

    private void WaitUntil(Func<bool> condition, TimeSpan timeout)
    {
        while (!_isStopped && !condition())
        {
            if (!Monitor.Wait(_gate, timeout))
            {
                throw new TimeoutException("no part was read in time. IStateCapture.WriteTo must not hold a lock that Apply takes");
            }
        }

        if (_isStopped)
        {
            throw new OperationCanceledException("The backup was dropped.");
        }
    }

    private void Signal(Action change)
    {
        lock (_gate)
        {
            change();
            Monitor.PulseAll(_gate);
        }
    }

    private sealed class WrittenBytes(BackupStream backup) : ForwardStream
    {
        public override bool CanRead => true;

        public override int Read(Span<byte> buffer) => backup.ReadToVerify(buffer);
    }
}
