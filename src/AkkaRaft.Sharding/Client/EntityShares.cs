namespace AkkaRaft.Sharding.Client;

/// <summary>
/// Limits the pending requests of one group. An entity is admitted only while it has fewer pending requests than the group has free slots.
/// So a flooded entity gets half of the limit, and an idle one is admitted as long as any slot is free.
/// </summary>
internal sealed class EntityShares(int group, int limit)
{
    private const string Advice = "Reduce the load, or raise akka-raft.client.max-pending-requests";

    private readonly Dictionary<string, int> _byEntity = [];
    private int _pending;

    /// <summary>Counts a request and returns null, or returns why there is no room for it.</summary>
    public string? Admit(string entity)
    {
        var own = _byEntity.GetValueOrDefault(entity);
        if (own >= limit - _pending)
        {
            return $"this node has {own} pending requests for the entity, and {_pending} of at most {limit} for group {group}. {Advice}";
        }

        _byEntity[entity] = own + 1;
        _pending++;
        return null;
    }

    public void Release(string entity)
    {
        _pending--;
        _byEntity[entity]--;
        if (_byEntity[entity] == 0)
        {
            _byEntity.Remove(entity);
        }
    }
}
