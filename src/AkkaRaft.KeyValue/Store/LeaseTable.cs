using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Times are ticks of replicated time.</summary>
internal sealed record StoredLease(long TimeToLive, long ExpiresAt = StoredLease.NotStarted)
{
    public const long NotStarted = long.MaxValue;
}

/// <summary>
/// The leases and their keys. After a grant or renewal, the countdown starts only when the replicated clock next advances, because
/// that step may include time from before the request. So a lease may expire slightly late, but never early.
/// </summary>
internal sealed class LeaseTable
{
    public const long MaxSeconds = 9_000_000_000;

    /// <summary>How much a lease counts toward the quota.</summary>
    public const int LeaseBytes = 128;

    private static readonly SortedSet<ByteString> NoKeys = new(KeyComparer.Instance);

    private readonly SortedSet<(long At, long Id)> _deadlines = [];
    private readonly Dictionary<long, SortedSet<ByteString>> _keys = [];

    public ImmutableSortedDictionary<long, StoredLease> ById { get; private set; } = ImmutableSortedDictionary<long, StoredLease>.Empty;

    public int Count => _deadlines.Count;

    public UInt128 Hash { get; private set; }

    /// <summary>Ignores expired leases, whose keys may not all be removed yet.</summary>
    public StoredLease? Find(long id, long now) => ById.TryGetValue(id, out var lease) && lease.ExpiresAt > now ? lease : null;

    /// <summary>The caller must not change the result.</summary>
    public SortedSet<ByteString> KeysOf(long id) => _keys.GetValueOrDefault(id, NoKeys);

    public IMessage Describe(long id, long now, bool withKeys = false) => Find(id, now) is { } lease
        ? new LeaseState
        {
            TimeToLive = lease.TimeToLive, Remaining = Math.Min(lease.TimeToLive, lease.ExpiresAt - now), KeyCount = KeysOf(id).Count,
            Keys = { withKeys ? KeysOf(id) : [] },
        }
        : StoreErrors.LeaseNotFound;

    /// <summary>Grants or renews a lease. The minimum is a second, because replicated time advances in steps of half a second.</summary>
    public LeaseState Start(long id, long timeToLive)
    {
        Put(id, new StoredLease(Math.Max(timeToLive, TimeSpan.TicksPerSecond)));
        return new LeaseState { TimeToLive = ById[id].TimeToLive };
    }

    public void Put(long id, StoredLease lease)
    {
        Remove(id);
        (ById, Hash) = (ById.Add(id, lease), Hash + StoreSnapshot.HashOf(id, lease.TimeToLive, lease.ExpiresAt));
        _deadlines.Add((lease.ExpiresAt, id));
    }

    public void Remove(long id)
    {
        if (ById.TryGetValue(id, out var lease))
        {
            (ById, Hash) = (ById.Remove(id), Hash - StoreSnapshot.HashOf(id, lease.TimeToLive, lease.ExpiresAt));
            _deadlines.Remove((lease.ExpiresAt, id));
        }
    }

    public void Move(ReadOnlySpan<byte> key, long from, long to)
    {
        if (_keys.TryGetValue(from, out var former) && former.Remove(ByteString.CopyFrom(key)) && former.Count == 0)
        {
            _keys.Remove(from);
        }

        if (to != 0)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_keys, to, out _) ??= new(KeyComparer.Instance)).Add(ByteString.CopyFrom(key));
        }
    }

    public long? NextExpired(long now) => Count > 0 && _deadlines.Min is var next && next.At <= now ? next.Id : null;

    public void SetDeadlines(long now)
    {
        while (Count > 0 && _deadlines.Max is (StoredLease.NotStarted, var id))
        {
            Put(id, ById[id] with { ExpiresAt = now + ById[id].TimeToLive });
        }
    }
}
