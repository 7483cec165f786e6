using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Snapshots;

/// <summary>
/// Brings a follower up to date with a linked snapshot, and with the entries that are written meanwhile. Such snapshots are cheap, so the
/// leader takes many during one transfer. If it discarded its log as usual, the follower would need the next snapshot each time it has got
/// one (Consul #9609). So the leader keeps the log, but only up to a limit, and only while the follower advances (CockroachDB #76295).
/// </summary>
internal sealed class LinkedTransfer(ServerState state, SnapshotMetadata snapshot, bool isResponsive)
{
    /// <summary>How many election timeouts may pass without an advance. A connection that breaks and comes back takes a few.</summary>
    private const int TimeoutsUntilStalled = 10;

    /// <summary>The end of the log when the transfer began. The limit counts only the entries after it.</summary>
    private readonly LogIndex _lastIndexAtStart = state.Log.LastIndex;

    private long _furthestBytes;

    /// <summary>A follower that responds gets time to store its first chunk. A transfer to one that is down must hold nothing.</summary>
    private TimeSpan? _advancedAt = isResponsive ? state.Now : null;

    /// <summary>The follower needs the entries after this one.</summary>
    public LogIndex Position { get; private set; } = snapshot.LastIncludedIndex;

    /// <summary>Whether the log has been discarded, so that the snapshot is of no use to the follower.</summary>
    public bool IsOutdated => Position < state.Log.LastIncludedIndex;

    public bool IsAdvancing => _advancedAt is { } last && state.Now - last < TimeoutsUntilStalled * state.Options.ElectionTimeoutMax;

    public bool HoldsLog => IsAdvancing && !IsOutdated && BacklogBytes <= state.Options.MaxTransferLogBytes;

    /// <summary>Whether commands must wait for the snapshot to get further. They never wait for its first chunk.</summary>
    /// <remarks>
    /// Half of the limit is free. Another quarter is released as the snapshot arrives, so that commands slow down instead of stopping until
    /// its end. The last quarter is for the time in which the follower reads the log.
    /// </remarks>
    public bool IsFull => HoldsLog && _furthestBytes > 0
        && BacklogBytes > state.Options.MaxTransferLogBytes * (0.5 + (0.25 * _furthestBytes / snapshot.SizeBytes));

    private long BacklogBytes => state.Log.BytesBetween(LogIndex.Max(Position, _lastIndexAtStart), state.Log.LastIndex);

    /// <summary>Records how much of the snapshot the follower has. One that stores the same bytes again does not advance.</summary>
    public void OnStored(long bytes)
    {
        if (bytes > _furthestBytes)
        {
            _furthestBytes = bytes;
            _advancedAt = state.Now;
        }
    }

    public void OnMatch(LogIndex matchIndex)
    {
        if (matchIndex > Position)
        {
            Position = matchIndex;
            _advancedAt = state.Now;
        }
    }
}
