using System.Collections.Immutable;
using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>A lease. Its times are ticks of replicated time.</summary>
internal sealed record StoredLease(long TimeToLive, long ExpiresAt = StoredLease.NotStarted)
{
    public const long NotStarted = long.MaxValue;

    /// <summary>Returns the time that the lease has left.</summary>
    /// <remarks>A lease whose countdown has not started has its whole time to live left.</remarks>
    public long RemainingAt(long now) => Math.Min(TimeToLive, ExpiresAt - now);
}

/// <summary>
/// The leases and their keys. After a grant or renewal, the countdown starts only when the replicated clock next advances, because
/// that step may include time from before the request. So a lease may expire slightly late, but never early.
/// </summary>
/// <remarks>
/// Leases do not use timers. Those follow the wall clock, and all overdue ones fire after an outage, which a lease must outlast.
/// </remarks>
internal sealed class LeaseTable
{
    /// <summary>The longest lease that etcd grants.</summary>
    public const long MaxSeconds = 9_000_000_000;

    /// <summary>How much a lease counts toward the quota.</summary>
    public const int LeaseBytes = 128;

    private static readonly SortedSet<ByteString> NoKeys = new(KeyComparer.Instance);

    private readonly SortedSet<Deadline> _deadlines = [];
    private readonly Dictionary<long, SortedSet<ByteString>> _keys = [];

    public ImmutableSortedDictionary<long, StoredLease> ById { get; private set; } = ImmutableSortedDictionary<long, StoredLease>.Empty;

    public int Count => _deadlines.Count;

    /// <summary>The sum of the hashes of all leases.</summary>
    public UInt128 Hash { get; private set; }

    /// <summary>False only in the middle of an import, which brings keys before their leases.</summary>
    public bool HasAllLeasesOfKeys => _keys.Keys.All(ById.ContainsKey);

    /// <summary>Returns a lease, or null. It ignores expired leases, whose keys may not all be removed yet.</summary>
    public StoredLease? Find(long id, long now) => ById.TryGetValue(id, out var lease) && lease.ExpiresAt > now ? lease : null;

    /// <summary>Returns a lease's keys. The caller must not change the result.</summary>
    public SortedSet<ByteString> KeysOf(long id) => _keys.GetValueOrDefault(id, NoKeys);

    public IMessage Describe(long id, long now, bool withKeys = false)
    {
        if (Find(id, now) is not { } lease)
        {
            return StoreErrors.LeaseNotFound;
        }

        var keys = KeysOf(id);
        return new LeaseState
        {
            TimeToLive = lease.TimeToLive,
            Remaining = lease.RemainingAt(now),
            KeyCount = keys.Count,
            Keys = { withKeys ? keys : NoKeys },
        };
    }

    /// <summary>Grants or renews a lease. The minimum is a second, because replicated time advances in steps of half a second.</summary>
    public LeaseState Start(long id, long timeToLive)
    {
        var lease = new StoredLease(Math.Max(timeToLive, TimeSpan.TicksPerSecond));
        Put(id, lease);
        return new LeaseState { TimeToLive = lease.TimeToLive };
    }

    public void Put(long id, StoredLease lease)
    {
        if (ById.TryGetValue(id, out var former))
        {
            Forget(id, former);
        }

        ById = ById.SetItem(id, lease);
        Hash += HashOf(id, lease);
        _deadlines.Add(new Deadline(lease.ExpiresAt, id));
    }

    public void Remove(long id)
    {
        if (ById.TryGetValue(id, out var lease))
        {
            ById = ById.Remove(id);
            Forget(id, lease);
        }
    }

    public void Clear()
    {
        ById = ById.Clear();
        Hash = 0;
        _deadlines.Clear();
        _keys.Clear();
    }

    /// <summary>Moves a key from one lease to another. The id 0 means no lease.</summary>
    public void Move(ReadOnlySpan<byte> key, long from, long to)
    {
        if (_keys.TryGetValue(from, out var former))
        {
            former.Remove(ByteString.CopyFrom(key));
            if (former.Count == 0)
            {
                _keys.Remove(from);
            }
        }

        if (to == 0)
        {
            return;
        }

        if (!_keys.TryGetValue(to, out var keys))
        {
            keys = new SortedSet<ByteString>(KeyComparer.Instance);
            _keys.Add(to, keys);
        }

        keys.Add(ByteString.CopyFrom(key));
    }

    /// <summary>The lease that expired first, or null if none has expired.</summary>
    public long? NextExpired(long now) => Count > 0 && _deadlines.Min.At <= now ? _deadlines.Min.Lease : null;

    /// <summary>Starts the countdown of the leases that were granted or renewed since the clock last advanced.</summary>
    public void SetDeadlines(long now)
    {
        while (Count > 0 && _deadlines.Max.At == StoredLease.NotStarted)
        {
            var id = _deadlines.Max.Lease;
            var lease = ById[id];
            Put(id, lease with { ExpiresAt = now + lease.TimeToLive });
        }
    }

    private void Forget(long id, StoredLease lease)
    {
        Hash -= HashOf(id, lease);
        _deadlines.Remove(new Deadline(lease.ExpiresAt, id));
    }

    private static UInt128 HashOf(long id, StoredLease lease) => Hashes.Of(id, lease.TimeToLive, lease.ExpiresAt);

    /// <summary>
    /// When a lease expires. Deadlines are ordered by time and then by id, so that all servers expire leases in the same order.
    /// </summary>
    private readonly record struct Deadline(long At, long Lease) : IComparable<Deadline>
    {
        public int CompareTo(Deadline other) => At != other.At ? At.CompareTo(other.At) : Lease.CompareTo(other.Lease);
    }
}
