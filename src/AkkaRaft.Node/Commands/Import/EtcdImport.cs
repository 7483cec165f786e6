using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using Google.Protobuf;

namespace AkkaRaft.Node.Commands.Import;

/// <summary>Copies the keys of an etcd at one revision, and its leases, into an empty store. See <see cref="StoreImport"/>.</summary>
internal sealed class EtcdImport(EtcdSource source, KeyValueClient target, WorkProgress progress)
{
    // A larger command would hold up the heartbeats behind it.
    private const int PartBytes = 256 * 1024;

    /// <summary>
    /// The intended size of a page from etcd. etcd limits a page only by its keys, so that limit follows the size of the last page.
    /// </summary>
    private const long PageBytes = 4 << 20;
    private const long FirstPageKeys = 32;

    /// <summary>etcd builds a whole page in its memory, even one that turns out too large for us.</summary>
    private const long MaxPageKeys = 1000;

    private const int LeasesAtOnce = 64;

    /// <summary>
    /// What is added to a lease's remaining time. etcd rounds that time down to a second, and the store's clock lags by up to half a
    /// second.
    /// </summary>
    private static readonly TimeSpan LeaseMargin = TimeSpan.FromSeconds(1.5);

    private readonly long _id = Random.Shared.NextInt64(1, long.MaxValue);
    private readonly HashSet<long> _leases = [];
    private UInt128 _hash;
    private long _keys;

    /// <exception cref="NodeException">The import failed. Its message says whether the store may keep a part of it for a while.</exception>
    public async Task<ImportSummary> RunAsync(CancellationToken interrupted)
    {
        // This comes first, so that a source that cannot be read leaves the store untouched.
        var start = await source.RangeAsync(new RangeRequest { Key = KeyRange.Zero, RangeEnd = KeyRange.Zero, CountOnly = true });
        await ProposeAsync(new BeginImport { Id = _id });
        long latest;
        try
        {
            await CopyKeysAsync(start.Header.Revision, start.Count, interrupted);
            await CopyLeasesAsync(interrupted);
            latest = (await source.RangeAsync(new RangeRequest { Key = KeyRange.Zero, CountOnly = true })).Header.Revision;
        }
        catch (Exception failure) when (failure is NodeException or RaftRequestException or KeyValueException or OperationCanceledException)
        {
            var why = failure is OperationCanceledException ? "The import was interrupted." : failure.Message;
            throw new NodeException($"{why} {await CancelAsync()}", ExitCodes.Failure, failure);
        }

        // The store compares what it holds with the number that etcd has counted, and with the hash of what etcd has sent.
        var finished = await ProposeAsync(new FinishImport { Id = _id, Revision = latest, KeyCount = start.Count, Hash = $"{_hash:x32}" });
        return new ImportSummary(_keys, _leases.Count, start.Header.Revision, latest, finished.Revision);
    }

    private async Task CopyKeysAsync(long revision, long count, CancellationToken interrupted)
    {
        var range = new RangeRequest { Key = KeyRange.Zero, RangeEnd = KeyRange.Zero, Revision = revision, Limit = FirstPageKeys };
        while (true)
        {
            if (await source.TryPageAsync(range) is not { } page)
            {
                // Large values follow small ones.
                range.Limit = 1;
                continue;
            }

            foreach (var part in PartsOf(page.Kvs))
            {
                interrupted.ThrowIfCancellationRequested();
                await ProposeAsync(part);
                _keys += part.Keys.Count;
                progress.Report("copying keys", ProgressUnit.Entries, _keys, count);
            }

            if (!page.More)
            {
                return;
            }

            range.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
            range.Limit = Math.Clamp(range.Limit * PageBytes / page.CalculateSize(), 1, Math.Min(4 * range.Limit, MaxPageKeys));
        }
    }

    /// <summary>Splits a page into commands, and notes the hash and the leases of its keys.</summary>
    private List<ImportPart> PartsOf(IEnumerable<KeyValue.Proto.KeyValue> keys)
    {
        List<ImportPart> parts = [];
        var sizeBytes = PartBytes;
        foreach (var key in keys)
        {
            var keyBytes = key.CalculateSize();
            if (sizeBytes + keyBytes > PartBytes)
            {
                parts.Add(new ImportPart { Id = _id });
                sizeBytes = 0;
            }

            parts[^1].Keys.Add(key);
            sizeBytes += keyBytes;
            _hash += StoreImport.HashOf(key);
            if (key.Lease != 0)
            {
                _leases.Add(key.Lease);
            }
        }

        return parts;
    }

    private async Task CopyLeasesAsync(CancellationToken interrupted)
    {
        _leases.UnionWith(await source.ListLeasesAsync());
        var done = 0;
        foreach (var ids in _leases.Chunk(LeasesAtOnce))
        {
            interrupted.ThrowIfCancellationRequested();
            await ProposeAsync(new ImportPart { Id = _id, Leases = { await Task.WhenAll(ids.Select(ReadLeaseAsync)) } });
            done += ids.Length;
            progress.Report("copying leases", ProgressUnit.Entries, done, _leases.Count);
        }
    }

    /// <summary>Reads a lease from etcd.</summary>
    /// <remarks>A lease that has ended since the revision of the keys ends here too, with its keys, once the import is complete.</remarks>
    private async Task<ImportedLease> ReadLeaseAsync(long id)
    {
        var lease = await source.LeaseAsync(id);

        // A leader that has just stepped down reports centuries, because only a leader lets leases expire.
        var remaining = lease.TTL < 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(Math.Min(lease.TTL, lease.GrantedTTL)) + LeaseMargin;
        return new ImportedLease
        {
            Id = id,
            TimeToLive = TimeSpan.FromSeconds(Math.Max(1, lease.GrantedTTL)).Ticks,
            Remaining = remaining.Ticks
        };
    }

    /// <summary>Cancels the import, and returns what has become of the copied keys.</summary>
    private async Task<string> CancelAsync()
    {
        try
        {
            // The store refuses this if it has canceled the import itself, which is as good.
            await target.Connection.ProposeAsync(new CancelImport { Id = _id }, CancellationToken.None);
            return "Nothing was imported.";
        }
        catch (RaftRequestException)
        {
            return "Nothing was imported. The store discards the copied keys within a minute of having a leader.";
        }
    }

    private async Task<StoreResponse> ProposeAsync(IMessage command) =>
        (await target.Connection.ProposeAsync(command, CancellationToken.None)).OrThrow();
}

/// <summary>The result of an import.</summary>
/// <param name="Keys">How many keys were copied.</param>
/// <param name="Leases">How many leases were copied.</param>
/// <param name="SourceRevision">The revision at which the keys were read.</param>
/// <param name="LatestSourceRevision">The revision of etcd at the end. It is higher if somebody wrote meanwhile.</param>
/// <param name="Revision">The revision of the store now.</param>
internal sealed record ImportSummary(long Keys, int Leases, long SourceRevision, long LatestSourceRevision, long Revision);
