using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// Fills an empty store with keys that keep their revisions. Clients can use neither keys nor leases meanwhile, and an import that fails
/// or falls silent is undone. So nobody sees a part of it.
/// </summary>
internal sealed class StoreImport(StoreState state)
{
    /// <summary>How long an import may be silent, in replicated time.</summary>
    private const long Timeout = 30 * TimeSpan.TicksPerSecond;

    // An imported version has no entry in the undo log.
    private const long NoChange = -1;

    /// <summary>The highest revision or version. It leaves room for all later writes.</summary>
    public const long MaxNumber = long.MaxValue / 2;

    public bool IsRunning => state.Metadata.RunningImport is not null;

    /// <summary>The hash that a key adds to <see cref="VersionedKeys.Hash"/> when it is imported.</summary>
    public static UInt128 HashOf(Proto.KeyValue key) => new KeyRecord(RecordOf(key)).Hash;

    /// <summary>Whether a later write could overflow a key's numbers. A negative version would turn the key into a tombstone.</summary>
    public static bool IsOutOfRange(Proto.KeyValue key) => key.Version > MaxNumber || key.ModRevision > MaxNumber;

    /// <summary>Whether a request must wait for the end of the import.</summary>
    public static bool Blocks(IMessage request) => request
        is RangeRequest or PutRequest or TxnRequest or WatchKeys or CompactionRequest
        or GrantLease or KeepLeaseAlive or KeepLeasesAlive or RevokeLease or GetLease or ListLeases;

    public IMessage Begin(long id)
    {
        if (IsRunning)
        {
            return StoreErrors.Importing;
        }

        if (state.Keys.Tree.Count > 0 || state.Leases.Count > 0)
        {
            return StoreErrors.NotEmpty;
        }

        // The history of deleted keys does not fit the imported revisions.
        Clear();
        state.Metadata.RunningImport = new RunningImport { Id = id };
        return new Ok();
    }

    public IMessage Add(ImportPart part)
    {
        if (state.Metadata.RunningImport is not { } running || running.Id != part.Id)
        {
            return StoreErrors.NoImport;
        }

        running.Until = 0;
        foreach (var key in part.Keys)
        {
            if (key.Key.IsEmpty || key.Version <= 0 || key.ModRevision <= 0 || state.Keys.Find(key.Key.Span) is not null)
            {
                return Fail(StoreErrors.ImportDiffers);
            }

            state.Keys.Load(RecordOf(key));
            state.Leases.Move(key.Key.Span, from: 0, to: key.Lease);
        }

        foreach (var lease in part.Leases)
        {
            const long longest = LeaseTable.MaxSeconds * TimeSpan.TicksPerSecond;
            if (lease.Id == 0 || lease.TimeToLive is <= 0 or > longest || lease.Remaining is < 0 or > 2 * longest)
            {
                return Fail(StoreErrors.ImportDiffers);
            }

            state.Leases.Put(lease.Id, new StoredLease(lease.TimeToLive, ExpiresAt: state.Metadata.Now + lease.Remaining));
        }

        return state.HasRoomFor(addedBytes: 0) ? new Ok() : Fail(StoreErrors.NoSpace);
    }

    public IMessage Finish(FinishImport finish)
    {
        if (state.Metadata.RunningImport?.Id != finish.Id)
        {
            return StoreErrors.NoImport;
        }

        var keys = state.Keys;
        var isSame = keys.Tree.Count == finish.KeyCount && $"{keys.Hash:x32}" == finish.Hash;
        if (!isSame || finish.Revision is < 0 or > MaxNumber || !state.Leases.HasAllLeasesOfKeys)
        {
            return Fail(StoreErrors.ImportDiffers);
        }

        // There is no history, so a watch from any revision of the source must fail as compacted.
        state.Watchers.WakeAll(keys.Revision + 1);
        keys.Revision = Math.Max(keys.Revision, Math.Max(finish.Revision, keys.LatestLoadedRevision)) + 1;
        state.Compactor.CompactTo(keys.Revision);
        state.Metadata.RunningImport = null;
        return new Ok();
    }

    public IMessage Cancel(long id) => state.Metadata.RunningImport?.Id == id ? Fail(new Ok()) : StoreErrors.NoImport;

    /// <summary>Cancels an import whose client has died.</summary>
    public void OnTime(long now)
    {
        var running = state.Metadata.RunningImport;
        if (running.Until == 0)
        {
            running.Until = now + Timeout;
        }
        else if (running.Until <= now)
        {
            Cancel(running.Id);
        }
    }

    private static byte[] RecordOf(Proto.KeyValue key)
    {
        var head = new KeyHead(key.CreateRevision, key.ModRevision, key.Version, key.Lease, NoChange);
        return KeyRecord.Fill(new byte[KeyRecord.SizeOf(key.Key.Span, key.Value.Span)], key.Key.Span, head, key.Value.Span);
    }

    private IMessage Fail(IMessage result)
    {
        Clear();
        state.Metadata.RunningImport = null;
        return result;
    }

    private void Clear()
    {
        var former = state.Keys;
        var compacted = former.Changes.Count > 0 ? former.Revision + 1 : former.CompactedRevision;
        var empty = new VersionedKeys(former.Changes.Next) { Revision = Math.Max(former.Revision, compacted) };
        state.Watchers.WakeAll(former.Revision + 1);
        state.Leases.Clear();
        state.Reset(state.Metadata, empty, state.Leases);
        state.Compactor.CompactTo(compacted);
    }
}
