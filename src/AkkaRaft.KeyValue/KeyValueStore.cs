using System.Buffers.Binary;
using System.Runtime.InteropServices;
using AkkaRaft.Core;

namespace AkkaRaft.KeyValue;

/// <summary>
/// The state machine of the key-value store. It maps keys, which are text, to values, which are bytes, and keeps the latest events for
/// watches and the leases that keys are attached to. Each write has a revision: the log index of its command or time entry. After a restore
/// or a recovery, revisions continue far above all earlier ones, so that none is used twice.
/// </summary>
public sealed class KeyValueStore : ISnapshotStateMachine, ITimedStateMachine, IHistoryStateMachine, IStateDigest
{
    /// <summary>More than a cluster writes between a backup and its restore. etcd recommends the same bump.</summary>
    private const long RevisionsBetweenHistories = 1_000_000_000;

    private readonly KeyValueLimits _limits;

    /// <summary>The sum of all items' hashes, modulo 2^128. It ignores order, and a write updates it in constant time.</summary>
    private UInt128 _itemsHash;

    /// <summary>Revision minus log index; 0 in a cluster's first history.</summary>
    private long _revisionOffset;

    /// <summary>While there are none, values are overwritten in place. Other threads release captures.</summary>
    private int _openCaptures;

    /// <summary>Creates an empty store.</summary>
    public KeyValueStore()
        : this(new KeyValueLimits())
    {
    }

    internal KeyValueStore(KeyValueLimits limits) => (_limits, History) = (limits, new WatchHistory(limits));

    /// <inheritdoc />
    public string Digest => Hash.ToString("x32");

    /// <inheritdoc />
    public bool NeedsTime => Leases.ById.Count > 0;

    internal TimeSpan Now { get; private set; }

    internal long Revision { get; private set; }

    internal CopyOnWriteTree<string, byte[], OrdinalOrder> Items { get; private set; } = new();

    internal LeaseTable Leases { get; private set; } = new();

    internal WatchHistory History { get; private set; }

    private bool IsCaptured => Volatile.Read(ref _openCaptures) > 0;

    internal UInt128 Hash =>
        new StateHash().Add(Revision).Add(Now.Ticks).AddHash(_itemsHash).AddHash(History.Hash).AddHash(Leases.Hash).Result;

    /// <inheritdoc />
    public object? Apply(LogIndex index, object command)
    {
        Revision = index.Value + _revisionOffset;
        return command switch
        {
            SetKey set when IsLeaseMissing(set.Lease) => new KeyWritten(Revision, Items[set.Key] is not null, LeaseMissing: true),
            SetKey set => new KeyWritten(Revision, Put(set.Key, set.Value, set.Lease)),
            DeleteKey delete => new KeyWritten(Revision, Remove(delete.Key, KeyEventKind.Deleted)),
            CompareAndSetKey set => CompareAndSet(set),
            GrantLease grant when Leases.ById[grant.Id] is null => new LeaseGranted(grant.Id, Leases.Start(grant.Id, grant.TimeToLive)),
            GrantLease => new LeaseGranted(0, TimeSpan.Zero),
            KeepLeaseAlive keep when LiveLease(keep.Id) is { } lease => new LeaseRenewed(true, Leases.Start(keep.Id, lease.TimeToLive)),
            KeepLeaseAlive => new LeaseRenewed(false, TimeSpan.Zero),
            RevokeLease revoke => LiveLease(revoke.Id) is { } lease ? Revoke(revoke.Id, lease) : new LeaseRevoked(false, 0),
            _ => throw new ArgumentException(Accepts(command).Reason, nameof(command)),
        };
    }

    /// <inheritdoc />
    public Acceptance Accepts(object command) =>
        command is SetKey or DeleteKey or CompareAndSetKey or GrantLease or KeepLeaseAlive or RevokeLease
            ? Acceptance.Yes
            : Acceptance.No($"the key-value store has no command {command.GetType().Name}");

    /// <inheritdoc />
    public object? Query(object query) => StoreQueries.Answer(this, _limits, query);

    /// <inheritdoc />
    public void AdvanceTime(LogIndex index, TimeSpan now)
    {
        (Revision, Now) = (index.Value + _revisionOffset, now);
        var keys = _limits.KeysExpiredAtOnce;
        while (keys > 0 && Leases.NextExpired(now) is { } expired)
        {
            // Leases without keys count toward the limit too.
            keys -= Math.Max(1, RemoveKeys(expired, keys));
        }

        Leases.SetDeadlines(now);
    }

    /// <summary>Jumps past the revisions that clients may have seen in the old history. Watches from those fail as compacted.</summary>
    public void BeginHistory(LogIndex index)
    {
        _revisionOffset += RevisionsBetweenHistories;
        Revision = index.Value + _revisionOffset;
        History.Reset(History.Next, Revision);
    }

    /// <inheritdoc />
    public IStateCapture Capture()
    {
        Interlocked.Increment(ref _openCaptures);
        var release = new Lazy<int>(() => Interlocked.Decrement(ref _openCaptures));
        return new StoreSnapshot(Revision, _revisionOffset, Now, Items.Capture(), Leases.ById.Capture(), History.Capture(), Hash, release);
    }

    /// <inheritdoc />
    /// <remarks>Discard the store if this throws: it may hold a part of the snapshot.</remarks>
    public void Restore(Stream source) => StoreSnapshot.Read(source, this);

    internal void Reset(long revision, long revisionOffset, TimeSpan now)
    {
        (Revision, _revisionOffset, Now, _itemsHash) = (revision, revisionOffset, now, UInt128.Zero);
        (Items, Leases, History) = (new(), new(), new(_limits));
    }

    internal KeyItem? Find(string key) => Items[key] is { } record ? new KeyItem(record) : null;

    /// <summary>Adds an item to the hash and to its lease. Returns the item's hash.</summary>
    internal UInt128 Track(string key, KeyItem item, long formerLease)
    {
        var hash = item.HashWith(key);
        _itemsHash += hash;
        Leases.Move(key, formerLease, item.Head.Lease);
        return hash;
    }

    /// <summary>Ignores expired leases, whose keys may take several time entries to remove.</summary>
    internal StoredLease? LiveLease(long id) => Leases.ById[id] is { } lease && !(lease.ExpiresAt <= Now) ? lease : null;

    private bool IsLeaseMissing(long id) => id != 0 && LiveLease(id) is null;

    /// <summary>Returns whether the key existed.</summary>
    private bool Put(string key, ValueBytes value, long lease)
    {
        ref var record = ref Items.Slot(key);
        var before = record is null ? new KeyHead(Revision, 0, 0, 0) : new KeyItem(record).Head;
        _itemsHash -= record is null ? 0 : new KeyItem(record).HashWith(key);
        if (record?.Length != KeyHead.Size + value.Length || IsCaptured)
        {
            record = new byte[KeyHead.Size + value.Length];
        }

        MemoryMarshal.Write(record, new KeyHead(before.CreateRevision, Revision, before.Version + 1, lease));
        value.Span.CopyTo(record.AsSpan(KeyHead.Size));
        var item = new KeyItem(record);
        History.Add(new StoredEvent(KeyEventKind.Set, Revision, key, item), IsCaptured, Track(key, item, before.Lease));
        return before.Version > 0;
    }

    private bool Remove(string key, KeyEventKind why)
    {
        if (Items.Remove(key) is not { } removed)
        {
            return false;
        }

        var item = new KeyItem(removed);
        _itemsHash -= item.HashWith(key);
        Leases.Move(key, item.Head.Lease, 0);
        History.Add(new StoredEvent(why, Revision, key, null), IsCaptured);
        return true;
    }

    private KeyCompared CompareAndSet(CompareAndSetKey set)
    {
        var current = Find(set.Key)?.EntryOf(set.Key);
        var leaseMissing = IsLeaseMissing(set.Lease);
        var asExpected = set.ExpectedRevision is { } revision ? revision == (current?.Revision ?? 0) : set.Expected == current?.Value;
        if (!asExpected || leaseMissing)
        {
            return new KeyCompared(Revision, false, current, leaseMissing);
        }

        _ = set.Value is null ? Remove(set.Key, KeyEventKind.Deleted) : Put(set.Key, set.Value, set.Lease);
        return new KeyCompared(Revision, true);
    }

    /// <summary>If there are too many keys to remove at once, later time entries remove the rest.</summary>
    private LeaseRevoked Revoke(long id, StoredLease lease)
    {
        var count = Leases.KeysOf(id).Count;
        Leases.Put(id, lease with { ExpiresAt = Now });
        RemoveKeys(id, _limits.KeysExpiredAtOnce);
        return new LeaseRevoked(true, count);
    }

    private int RemoveKeys(long lease, int limit)
    {
        var keys = Leases.KeysOf(lease).Take(limit).ToList();
        keys.ForEach(key => Remove(key, KeyEventKind.Expired));
        if (Leases.KeysOf(lease).Count == 0)
        {
            Leases.Remove(lease);
        }

        return keys.Count;
    }
}

/// <summary>These are not settings, because the replicated state depends on them.</summary>
internal sealed record KeyValueLimits
{
    public int HistoryEvents { get; init; } = 65_536;

    public long HistoryBytes { get; init; } = 16 << 20;

    /// <summary>Per watch query. The reply reports how far the search got, so that the watch keeps up with compaction.</summary>
    public int EventsSearched { get; init; } = 512;

    /// <summary>Removing a million keys in one step would delay heartbeats and cause an election.</summary>
    public int KeysExpiredAtOnce { get; init; } = 20_000;
}

internal readonly record struct KeyHead(long CreateRevision, long ModRevision, long Version, long Lease)
{
    public const int Size = 4 * sizeof(long);
}

/// <summary>A view of a <see cref="KeyHead"/> followed by a value. The next write may change the bytes.</summary>
internal readonly record struct KeyItem(ReadOnlyMemory<byte> Record)
{
    public KeyHead Head => MemoryMarshal.Read<KeyHead>(Record.Span);

    public ReadOnlySpan<byte> Value => Record.Span[KeyHead.Size..];

    public UInt128 HashWith(string key)
    {
        var (created, modified, version, lease) = Head;
        return new StateHash().Add(key).Add(Value).Add(created).Add(modified).Add(version).Add(lease).Result;
    }

    public KeyEntry EntryOf(string key) => new(key, Value.ToArray(), Head.ModRevision, Head.CreateRevision, Head.Version, Head.Lease);
}

/// <summary><c>ExpiresAt</c> is in replicated time, and null until the next time entry.</summary>
internal sealed record StoredLease(TimeSpan TimeToLive, TimeSpan? ExpiresAt)
{
    public UInt128 HashWith(long id) => new StateHash().Add(id).Add(TimeToLive.Ticks).Add(ExpiresAt?.Ticks ?? -1).Result;
}

/// <summary>
/// The leases and the keys that are attached to them. The time of a lease starts at the first time entry after its grant or renewal. That
/// entry may account for time before the grant, so a lease never expires early and may expire one time entry late.
/// </summary>
internal sealed class LeaseTable
{
    /// <summary>Replicated time advances in steps of half a second.</summary>
    private const long MinTicksToLive = TimeSpan.TicksPerSecond;
    private const long MaxTicksToLive = 365 * TimeSpan.TicksPerDay;

    /// <summary>Sorts leases without a deadline last.</summary>
    private static readonly TimeSpan NoDeadline = TimeSpan.MaxValue;

    private readonly SortedSet<(TimeSpan At, long Id)> _deadlines = [];
    private readonly Dictionary<long, SortedSet<string>> _keys = [];

    public CopyOnWriteTree<long, StoredLease, NumericOrder> ById { get; } = new();

    public UInt128 Hash { get; private set; }

    public IReadOnlyCollection<string> KeysOf(long id) => _keys.TryGetValue(id, out var keys) ? keys : [];

    /// <summary>Grants or renews a lease, and returns its actual time to live.</summary>
    public TimeSpan Start(long id, TimeSpan requested)
    {
        var timeToLive = TimeSpan.FromTicks(Math.Clamp(requested.Ticks, MinTicksToLive, MaxTicksToLive));
        Put(id, new StoredLease(timeToLive, null));
        return timeToLive;
    }

    public void Put(long id, StoredLease lease)
    {
        ref var slot = ref ById.Slot(id);
        Unlist(id, slot);
        slot = lease;
        Hash += lease.HashWith(id);
        _deadlines.Add((lease.ExpiresAt ?? NoDeadline, id));
    }

    public void Remove(long id) => Unlist(id, ById.Remove(id));

    public void Move(string key, long from, long to)
    {
        if (from != to && _keys.TryGetValue(from, out var former) && former.Remove(key) && former.Count == 0)
        {
            _keys.Remove(from);
        }

        if (from != to && to != 0)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_keys, to, out _) ??= new SortedSet<string>(StringComparer.Ordinal)).Add(key);
        }
    }

    public long? NextExpired(TimeSpan now) => _deadlines.Count > 0 && _deadlines.Min is var next && next.At <= now ? next.Id : null;

    public void SetDeadlines(TimeSpan now)
    {
        while (_deadlines.Count > 0 && _deadlines.Max.Id is var id && ById[id] is { ExpiresAt: null } lease)
        {
            Put(id, lease with { ExpiresAt = now + lease.TimeToLive });
        }
    }

    private void Unlist(long id, StoredLease? lease)
    {
        if (lease is not null)
        {
            Hash -= lease.HashWith(id);
            _deadlines.Remove((lease.ExpiresAt ?? NoDeadline, id));
        }
    }
}

/// <summary>
/// Hashes a part of the state into 128 bits, the same on each machine. Each write computes it, so it is fast. It detects accidental
/// differences; it is not collision-resistant against an attacker.
/// </summary>
internal struct StateHash()
{
    // Odd numbers without a pattern: the fractional parts of the square roots of 2, 3, 5 and 7.
    private const ulong First = 0x6a09e667f3bcc909;
    private const ulong Second = 0xbb67ae8584caa73b;
    private const ulong Third = 0x3c6ef372fe94f82b;
    private const ulong Fourth = 0xa54ff53a5f1d36f1;

    private const int BytesMixedAtOnce = 16;

    private ulong _low = Second;
    private ulong _high = Fourth;

    public readonly UInt128 Result => new(Fold(_high ^ First, _low ^ Fourth), Fold(_low ^ Third, _high ^ Second));

    public StateHash Add(long number)
    {
        Mix((ulong)number, (ulong)number ^ Fourth);
        return this;
    }

    public StateHash AddHash(UInt128 hash) => Add((long)hash).Add((long)(hash >> 64));

    public StateHash Add(string text) => Add(text.Length, MemoryMarshal.AsBytes(text.AsSpan()));

    public StateHash Add(ReadOnlySpan<byte> value) => Add(value.Length, value);

    private StateHash Add(int length, ReadOnlySpan<byte> bytes)
    {
        Add(length);
        for (; bytes.Length >= BytesMixedAtOnce; bytes = bytes[BytesMixedAtOnce..])
        {
            Mix(BinaryPrimitives.ReadUInt64LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));
        }

        if (bytes.Length > 0)
        {
            Span<byte> rest = stackalloc byte[BytesMixedAtOnce];
            rest.Clear();
            bytes.CopyTo(rest);
            Mix(BinaryPrimitives.ReadUInt64LittleEndian(rest), BinaryPrimitives.ReadUInt64LittleEndian(rest[8..]));
        }

        return this;
    }

    private void Mix(ulong left, ulong right)
    {
        var low = Fold(_low ^ left ^ First, right ^ _high);
        _high = Fold(_high ^ right ^ Third, left ^ Second) + _low;
        _low = low;
    }

    private static ulong Fold(ulong left, ulong right) => Math.BigMul(left, right, out var low) ^ low;
}
