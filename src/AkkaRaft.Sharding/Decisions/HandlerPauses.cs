namespace AkkaRaft.Sharding.Decisions;

/// <summary>The backups for which a node has paused its event handlers. A pause expires, because its requester may die.</summary>
/// <remarks>A pause in the log would need a write in every sleeping group. The price is the check of <see cref="BackupCut"/>.</remarks>
internal sealed class HandlerPauses
{
    /// <summary>How long a pause lasts unless it is extended.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(30);

    // Limited because any process can ask for a pause.
    private const int MaxPauses = 16;

    private readonly Dictionary<ulong, TimeSpan> _deadlines = [];

    public bool IsPaused => _deadlines.Count > 0;

    /// <summary>Begins a pause for a backup, and returns whether that has succeeded.</summary>
    public bool Begin(ulong backup, TimeSpan now) => _deadlines.Count < MaxPauses && _deadlines.TryAdd(backup, now + Lease);

    /// <summary>
    /// Extends a pause, and returns whether it has lasted since it began. It has not if it expired, or if this node has restarted.
    /// </summary>
    public bool Extend(ulong backup, TimeSpan now)
    {
        if (!_deadlines.ContainsKey(backup))
        {
            return false;
        }

        _deadlines[backup] = now + Lease;
        return true;
    }

    public void End(ulong backup) => _deadlines.Remove(backup);

    public void OnTick(TimeSpan now)
    {
        foreach (var (backup, _) in _deadlines.Where(pause => now >= pause.Value))
        {
            _deadlines.Remove(backup);
        }
    }
}
