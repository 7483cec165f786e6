using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// The keys, leases and limits, and the commands that change them. A command returns its result or a <see cref="StoreError"/>. This class
/// is not thread-safe: <see cref="KeyValueStore"/> holds its lock around every use.
/// </summary>
internal sealed class StoreState
{
    /// <summary>The revision that the current command has if it changes any key.</summary>
    private long _nextRevision;
    private bool _isMemoryFull;

    public StoreState() => Reset(new StoreMetadata { Limits = new KeyValueLimits().ToMessage(), Auth = new() }, new(), new());

    public StoreMetadata Metadata { get; private set; }

    public VersionedKeys Keys { get; private set; }

    public LeaseTable Leases { get; private set; }

    public Compactor Compactor { get; private set; }

    /// <summary>The watchers in this process. They are not replicated.</summary>
    public WatcherIndex Watchers { get; } = new();

    /// <summary>Limits the keys that expire in one step. Removing a million at once would delay heartbeats and cause an election.</summary>
    public int KeysExpiredAtOnce { get; set; } = 20_000;

    /// <summary>Returns the cluster's format at the current entry. It selects the rules that have changed between formats.</summary>
    public Func<int> ClusterFormat { get; set; } = () => Core.Membership.ClusterFormat.Latest;

    public StoreImport Import => field ??= new StoreImport(this);

    /// <summary>The size of the current keys and of the leases.</summary>
    public long LiveBytes => Keys.LiveBytes + ((long)Leases.Count * LeaseTable.LeaseBytes);

    /// <summary>The size that counts toward the quota. Old versions count only if they have no limit of their own.</summary>
    public long SizeBytes => Metadata.Limits.HistoryBytes == KeyValueLimits.UnlimitedHistory ? LiveBytes + Keys.OldVersionBytes : LiveBytes;

    /// <summary>Equal on all servers that have applied the same entries.</summary>
    public string Digest
    {
        get
        {
            var positions = Hashes.Of(Keys.Revision, Keys.CompactedRevision, Keys.Changes.First, Keys.Changes.Next);
            var sum = XxHash128.HashToUInt128(Metadata.ToByteArray()) + Keys.Hash + Leases.Hash + positions;
            return sum.ToString("x32");
        }
    }

    [MemberNotNull(nameof(Metadata), nameof(Keys), nameof(Leases), nameof(Compactor))]
    public void Reset(StoreMetadata metadata, VersionedKeys keys, LeaseTable leases)
    {
        Metadata = metadata;
        Keys = keys;
        Leases = leases;
        Compactor = new Compactor(metadata, keys, () => ClusterFormat());
    }

    /// <summary>Chooses the revision that all changes of the next command share. Call this before each command.</summary>
    public void BeginCommand(bool isMemoryFull)
    {
        _nextRevision = Keys.Revision + 1;
        _isMemoryFull = isMemoryFull;
    }

    public IMessage Put(PutRequest put)
    {
        if ((RequestRules.Validate(put) ?? Check(put)) is { } error)
        {
            return error;
        }

        if (!TryReserve(put.Key.Length + put.Value.Length))
        {
            return StoreErrors.NoSpace;
        }

        return Set(put);
    }

    public IMessage Compact(long revision)
    {
        if (revision > Keys.Revision)
        {
            return StoreErrors.FutureRevision;
        }

        Compactor.OnRequested(revision);
        if (revision <= Keys.CompactedRevision)
        {
            return StoreErrors.Compacted;
        }

        // The compactor frees the memory in steps.
        Compactor.CompactTo(revision);
        return new Ok();
    }

    public IMessage Grant(GrantLease grant)
    {
        if (grant.TimeToLive > LeaseTable.MaxSeconds * TimeSpan.TicksPerSecond)
        {
            return StoreErrors.LeaseTooLong;
        }

        // The id 0 means no lease, so it is never free.
        if (grant.Id == 0 || Leases.ById.ContainsKey(grant.Id))
        {
            return StoreErrors.LeaseExists;
        }

        if (!TryReserve(LeaseTable.LeaseBytes))
        {
            return StoreErrors.NoSpace;
        }

        return Leases.Start(grant.Id, grant.TimeToLive);
    }

    public IMessage KeepAlive(long id) =>
        Leases.Find(id, Metadata.Now) is { } lease ? Leases.Start(id, lease.TimeToLive) : StoreErrors.LeaseNotFound;

    public IMessage KeepAlive(IEnumerable<long> ids) =>
        new LeasesKeptAlive { TimesToLive = { ids.Select(id => KeepAlive(id) is LeaseState lease ? lease.TimeToLive : 0) } };

    /// <summary>Ends a lease and removes its keys. If they are too many for one step, later time entries remove the rest.</summary>
    public IMessage Revoke(long id)
    {
        var result = Leases.Describe(id, Metadata.Now);
        if (result is LeaseState lease)
        {
            Leases.Put(id, new StoredLease(lease.TimeToLive, ExpiresAt: Metadata.Now));
            RemoveKeys(id, KeysExpiredAtOnce);
        }

        return result;
    }

    public IMessage SetLimits(StoreLimits limits)
    {
        var areSizesValid = limits is { HistoryBytes: >= 0, HistoryAge: >= 0, QuotaBytes: > 0 };
        var areCountsValid = limits is { MaxKeysPerWrite: > 0, MaxTokens: > 0, MaxAuthEntries: > 0 };
        if (!areSizesValid || !areCountsValid)
        {
            return StoreErrors.InvalidLimits;
        }

        Metadata.Limits = limits;
        Metadata.Checkpoints.Clear();
        Compactor.OnLimitsChanged();
        return new Ok();
    }

    /// <summary>Sets the limits from a member's file, unless the store has had its first limits or others are set.</summary>
    /// <remarks>Limits that an operator has set win over those in a file, and so do those of the member that was first.</remarks>
    public IMessage SetInitialLimits(StoreLimits? limits)
    {
        var areUntouched = !Metadata.HasInitialLimits && KeyValueLimits.Of(Metadata.Limits) == new KeyValueLimits();
        Metadata.HasInitialLimits = true;
        return areUntouched && limits is not null ? SetLimits(limits) : new Ok();
    }

    public IMessage SetAlarm(bool isRaised)
    {
        Metadata.IsOutOfSpace = isRaised;
        return new Ok();
    }

    public IMessage Publish(PublishMember member)
    {
        Metadata.Members[member.Name] = member;
        return new Ok();
    }

    /// <summary>Expires leases and compacts old versions.</summary>
    public void AdvanceTime(long now)
    {
        Metadata.Now = now;
        if (Import.IsRunning)
        {
            // An imported lease expires only afterwards, because that takes a revision.
            Import.OnTime(now);
            return;
        }

        var before = Compactor.CurrentSizes;
        var keysLeft = KeysExpiredAtOnce;
        while (keysLeft > 0 && Leases.NextExpired(now) is { } expired)
        {
            // Each lease gets its own revision. Leases without keys count toward the limit too.
            _nextRevision = Keys.Revision + 1;
            var removed = RemoveKeys(expired, keysLeft);
            keysLeft -= Math.Max(1, removed);
        }

        Leases.SetDeadlines(now);
        Compactor.AfterTimeEntry(before);
    }

    /// <summary>The checks of a put that depend on the state.</summary>
    public StoreError? Check(PutRequest put)
    {
        if ((put.IgnoreValue || put.IgnoreLease) && Keys.Find(put.Key.Span) is null)
        {
            return StoreErrors.KeyNotFound;
        }

        return put.Lease != 0 && Leases.Find(put.Lease, Metadata.Now) is null ? StoreErrors.LeaseNotFound : null;
    }

    public bool HasRoomFor(int addedBytes) => !_isMemoryFull && SizeBytes + addedBytes <= Metadata.Limits.QuotaBytes;

    /// <summary>Raises the alarm if a write would exceed the quota. As in etcd, it stays raised until an operator clears it.</summary>
    public bool TryReserve(int addedBytes)
    {
        if (!HasRoomFor(addedBytes))
        {
            Metadata.IsOutOfSpace = true;
        }

        return !Metadata.IsOutOfSpace;
    }

    /// <summary>Runs a put that has passed all checks.</summary>
    public PutResult Set(PutRequest put)
    {
        // The previous version is copied only as far as it is needed, because its value may be large.
        var needsValue = put.PrevKv || put.IgnoreValue;
        var previous = needsValue || put.IgnoreLease ? Keys.Find(put.Key.Span)?.ToMessage(keyOnly: !needsValue) : null;
        var value = put.IgnoreValue ? previous!.Value : put.Value;
        var lease = put.IgnoreLease ? previous!.Lease : put.Lease;
        var before = Write(put.Key.Span, value.Memory, lease, KeyEventKind.Set);
        return new PutResult { Existed = before.IsLive, Previous = put.PrevKv ? previous : null };
    }

    public void Remove(ReadOnlySpan<byte> key, KeyEventKind kind) => Write(key, value: default, lease: 0, kind);

    private KeyHead Write(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value, long lease, KeyEventKind kind)
    {
        Keys.Revision = _nextRevision;
        var before = Keys.Write(key, value, lease, kind);
        if (before.Lease != lease)
        {
            Leases.Move(key, before.Lease, lease);
        }

        if (!Watchers.IsEmpty)
        {
            Watchers.Wake(key, _nextRevision);
        }

        return before;
    }

    /// <summary>Removes keys of an expired lease, and the lease itself with its last key. Returns how many keys it removed.</summary>
    private int RemoveKeys(long lease, int limit)
    {
        var keys = Leases.KeysOf(lease).Take(limit).ToList();
        foreach (var key in keys)
        {
            Remove(key.Span, KeyEventKind.Expired);
        }

        if (Leases.KeysOf(lease).Count == 0)
        {
            Leases.Remove(lease);
        }

        return keys.Count;
    }
}
