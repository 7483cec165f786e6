using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Sharding.Replicas;

/// <summary>
/// Limits the snapshots that a node sends at once. Nobody waits for a permit: the protocol asks again. A permit also expires, so a transfer
/// to a dead node cannot keep it. Thread-safe.
/// </summary>
internal sealed class SnapshotPermits(int limit, TimeSpan timeout)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(int Group, ServerId To), Permit> _held = [];

    public bool TryUse(int group, SendSnapshotChunk chunk, TimeSpan now)
    {
        using var scope = _gate.EnterScope();
        foreach (var (transfer, _) in _held.Where(pair => now - pair.Value.AdvancedAt >= timeout))
        {
            _held.Remove(transfer);
        }

        var key = (group, chunk.To);
        var isHeld = _held.TryGetValue(key, out var permit);
        if (!isHeld && _held.Count >= limit)
        {
            return false;
        }

        // Sending a chunk again is no progress, and does not extend the permit.
        if (chunk.Offset + chunk.Length == chunk.Snapshot.SizeBytes)
        {
            _held.Remove(key);
        }
        else if (!isHeld || chunk.Offset > permit.Offset)
        {
            _held[key] = new Permit(chunk.Offset, now);
        }

        return true;
    }

    private readonly record struct Permit(long Offset, TimeSpan AdvancedAt);
}
