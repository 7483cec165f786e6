using AkkaRaft.Etcd.Proto;
using AkkaRaft.Etcd.Services;

namespace AkkaRaft.Etcd.Watches;

/// <summary>Holds one response back, so that only the last of a burst flushes the stream.</summary>
internal sealed class BurstSender(Send<WatchResponse> send)
{
    // A long burst is flushed in parts, so that a slow client slows the stream down instead of filling a buffer.
    private const int FlushBytes = 32 * 1024;

    private WatchResponse? _held;
    private int _heldBytes;
    private int _unflushedBytes;

    public async ValueTask SendAsync(WatchResponse response)
    {
        if (_held is { } previous)
        {
            _unflushedBytes += _heldBytes;
            var flushes = _unflushedBytes >= FlushBytes;
            if (flushes)
            {
                _unflushedBytes = 0;
            }

            await send(previous, hasMore: !flushes);
        }

        _held = response;
        _heldBytes = response.CalculateSize();

        // A large response may have room reserved, which must not pass to the next one.
        if (_heldBytes >= ResponseRoom.LargeBytes)
        {
            await FlushAsync();
        }
    }

    /// <summary>Ends the burst.</summary>
    public Task FlushAsync()
    {
        if (_held is not { } last)
        {
            return Task.CompletedTask;
        }

        _held = null;
        _unflushedBytes = 0;
        return send(last);
    }
}
