using AkkaRaft.Core.Admission;

namespace AkkaRaft.Transport;

/// <summary>
/// Paces what a relay sends to one other node. Relayed messages share the connection with the heartbeats, so they must wait here, and not
/// in the network. A probe follows them, and its answer shows that they have arrived.
/// </summary>
/// <param name="queueDelay">How much they may delay the heartbeats.</param>
/// <param name="send">Sends a message of the given size.</param>
/// <param name="probe">Sends a probe, and returns its number. Each has a higher one than the last.</param>
internal sealed class RelayLink(TimeSpan queueDelay, Action<object, int> send, Func<long> probe)
{
    public const int MinWindowBytes = 128 << 10;
    public const int MaxWaitingBytes = 32 << 20;

    private const int MaxWindowBytes = 8 << 20;
    private const int BytesPerProbe = 32 << 10;

    /// <summary>The default timeout of a request. Nobody is likely to wait for an older message.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ProbeAgainAfter = TimeSpan.FromMilliseconds(500);

    private readonly SendWindow _window = new(MinWindowBytes, MaxWindowBytes, queueDelay);
    private readonly Queue<Waiting> _waiting = new();
    private long _waitingBytes;
    private long _unprobedBytes;
    private TimeSpan _probedAt;

    /// <summary>Sends or queues a message. It is dropped if too much waits. Its client finds that out, and asks again.</summary>
    public void Add(object message, int bytes, TimeSpan now)
    {
        if (_waitingBytes < MaxWaitingBytes)
        {
            _waiting.Enqueue(new Waiting(message, bytes, now));
            _waitingBytes += bytes;
        }

        SendWaiting(now);

        // A probe can be lost. No timer is needed, because clients keep asking while they wait.
        if (!_window.HasRoom && now - _probedAt >= ProbeAgainAfter)
        {
            _probedAt = now;
            probe();
        }
    }

    public void OnProbeAnswered(long number, TimeSpan now)
    {
        _window.OnAcknowledged(number, now);
        SendWaiting(now);
    }

    private void SendWaiting(TimeSpan now)
    {
        while (_window.HasRoom && _waiting.TryDequeue(out var next))
        {
            _waitingBytes -= next.Bytes;
            if (now - next.Since > MaxWait)
            {
                continue;
            }

            send(next.Message, next.Bytes);
            _unprobedBytes += next.Bytes;
            if (_unprobedBytes >= BytesPerProbe)
            {
                _window.OnSent(probe(), _unprobedBytes, now);
                _unprobedBytes = 0;
                _probedAt = now;
            }
        }
    }

    private readonly record struct Waiting(object Message, int Bytes, TimeSpan Since);
}
