namespace AkkaRaft.KeyValue.Store;

/// <summary><c>ExpiresAt</c> is in replicated time, and null until the next time entry.</summary>
internal sealed record Lease(TimeSpan TimeToLive, TimeSpan? ExpiresAt)
{
    public UInt128 HashWith(long id) => new StateHash().Add(id).Add(TimeToLive.Ticks).Add(ExpiresAt?.Ticks ?? -1).Result;
}

/// <summary>
/// The leases and the keys that are attached to them. The time of a lease starts at the first time entry after its grant or renewal. That
/// entry may account for time before the grant, so a lease never expires early and may expire one time entry late.
/// </summary>
internal sealed class LeaseTable
{
    private readonly CopyOnWriteTree<long, Lease, NumericOrder> _leases = new();
    private readonly SortedSet<(TimeSpan At, long Id)> _expiries = [];
    private readonly SortedSet<long> _fresh = [];
    private readonly Dictionary<long, SortedSet<string>> _keys = [];

    public int Count => _leases.Count;

    public UInt128 Hash { get; private set; }

    public Lease? this[long id] => _leases[id];

    public IReadOnlyCollection<string> KeysOf(long id) => _keys.TryGetValue(id, out var keys) ? keys : [];

    public void Put(long id, Lease lease)
    {
        ref var slot = ref _leases.Slot(id);
        if (slot is { } before)
        {
            Unlist(id, before);
        }

        slot = lease;
        Hash += lease.HashWith(id);
        if (lease.ExpiresAt is { } at)
        {
            _expiries.Add((at, id));
        }
        else
        {
            _fresh.Add(id);
        }
    }

    public void Remove(long id)
    {
        if (_leases.Remove(id) is { } lease)
        {
            Unlist(id, lease);
        }
    }

    public void Move(string key, long from, long to)
    {
        if (from == to)
        {
            return;
        }

        if (from != 0 && _keys.TryGetValue(from, out var former) && former.Remove(key) && former.Count == 0)
        {
            _keys.Remove(from);
        }

        if (to != 0)
        {
            Attach(to, key);
        }
    }

    public long? NextExpired(TimeSpan now) => _expiries.Count > 0 && _expiries.Min is var next && next.At <= now ? next.Id : null;

    public void SetDeadlines(TimeSpan now)
    {
        if (_fresh.Count == 0)
        {
            return;
        }

        foreach (var id in _fresh.ToList())
        {
            var lease = _leases[id]!;
            Put(id, lease with { ExpiresAt = now + lease.TimeToLive });
        }
    }

    public CopyOnWriteTree<long, Lease, NumericOrder>.Captured Capture() => _leases.Capture();

    private void Attach(long id, string key)
    {
        if (!_keys.TryGetValue(id, out var keys))
        {
            _keys.Add(id, keys = new SortedSet<string>(StringComparer.Ordinal));
        }

        keys.Add(key);
    }

    private void Unlist(long id, Lease lease)
    {
        Hash -= lease.HashWith(id);
        if (lease.ExpiresAt is { } at)
        {
            _expiries.Remove((at, id));
        }
        else
        {
            _fresh.Remove(id);
        }
    }
}
