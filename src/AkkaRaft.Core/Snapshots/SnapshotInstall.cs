using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Snapshots;

/// <summary>How much of a snapshot the leader has sent to a follower, and how much of that is stored.</summary>
internal sealed class SnapshotInstall(SnapshotMetadata snapshot, SendWindow window, TimeSpan now)
{
    /// <summary>Whether a chunk was just resent. If so, the next reply is accepted even if it reports less progress.</summary>
    private bool _isResent;

    /// <summary>The end of the furthest chunk that was sent. Chunks before it are retransmissions.</summary>
    private long _furthestBytes;

    public SnapshotMetadata Snapshot => snapshot;

    public long StoredBytes { get; private set; }

    public long SentBytes { get; private set; }

    public long WindowBytes => window.LimitBytes;

    public TimeSpan LastProgress { get; private set; } = now;

    public void Stored(long bytes, TimeSpan time)
    {
        if (bytes > StoredBytes)
        {
            StoredBytes = bytes;
            SentBytes = Math.Max(SentBytes, bytes);
            window.OnAcknowledged(bytes, time);
            LastProgress = time;
            _isResent = false;
        }
        else if (bytes < StoredBytes && (bytes == 0 || _isResent))
        {
            // The follower restarted or discarded its chunks, or a late reply overstated its progress.
            SendAgainFrom(bytes, time);
            _furthestBytes = bytes;
            _isResent = false;
        }
    }

    public void SentChunk(int bytes, TimeSpan time)
    {
        SentBytes += bytes;
        if (SentBytes > _furthestBytes)
        {
            _furthestBytes = SentBytes;
            window.OnSent(SentBytes, bytes, time);
        }
    }

    /// <summary>Rewinds to the first unacknowledged chunk. If all are acknowledged, rewinds to the last one to prompt a reply.</summary>
    public void Resend(int chunkBytes, TimeSpan time)
    {
        SendAgainFrom(StoredBytes < snapshot.SizeBytes ? StoredBytes : Math.Max(0, snapshot.SizeBytes - chunkBytes), time);
        _isResent = true;
    }

    private void SendAgainFrom(long offset, TimeSpan time)
    {
        StoredBytes = offset;
        SentBytes = offset;
        window.Reset();
        LastProgress = time;
    }
}
