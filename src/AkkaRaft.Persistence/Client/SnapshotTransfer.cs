using AkkaRaft.Persistence.Store;
using Google.Protobuf;

namespace AkkaRaft.Persistence.Client;

/// <summary>A snapshot with its bytes.</summary>
/// <param name="SequenceNr">The last event in it.</param>
/// <param name="Timestamp">Its time in ticks.</param>
/// <param name="Payload">What its serializer has written.</param>
internal sealed record WholeSnapshot(long SequenceNr, long Timestamp, Proto.Payload Payload);

/// <summary>Saves, loads and deletes snapshots. Each can take several requests.</summary>
internal static class SnapshotTransfer
{
    /// <summary>With one part for each round trip, a larger snapshot could outlast the breaker's timeout on a long link.</summary>
    private const int LargeBytes = 8 << 20;

    /// <summary>Returns criteria that match all snapshots of an id.</summary>
    public static Proto.SnapshotCriteria AllOf(string persistenceId) =>
        new() { PersistenceId = persistenceId, MaxSequenceNr = long.MaxValue, MaxTimestamp = long.MaxValue };

    public static string? WhyInvalid(string persistenceId, WholeSnapshot whole) => whole.Payload.Data.Length > StoreLimits.MaxSnapshotBytes
        ? $"it has {whole.Payload.Data.Length} bytes, and the limit is {StoreLimits.MaxSnapshotBytes}"
        : StoreLimits.WhyInvalid(persistenceId, RowOf(whole));

    /// <exception cref="ArgumentException">The snapshot is too large.</exception>
    /// <exception cref="TimeoutException">The earlier uploads take too long.</exception>
    public static async Task SaveSnapshotAsync(this StoreClient store, string id, WholeSnapshot whole, CancellationToken cancellation)
    {
        if (WhyInvalid(id, whole) is { } why)
        {
            throw new ArgumentException($"The snapshot {whole.SequenceNr} of '{id}' cannot be stored: {why}.");
        }

        var isLarge = whole.Payload.Data.Length > LargeBytes;
        var turns = isLarge ? store.LargeUploads : store.Uploads;
        const string advice = "It was not stored. Save fewer or smaller snapshots, and check the servers' disks and links.";
        await store.AwaitTurnAsync(turns, "uploads", advice, cancellation).ConfigureAwait(false);
        try
        {
            await UploadAsync(store, id, whole, atOnce: isLarge ? StoreClient.MaxUploads : 1, cancellation).ConfigureAwait(false);
        }
        finally
        {
            turns.Release();
        }
    }

    /// <summary>Returns the newest snapshot that matches, or null.</summary>
    public static async Task<WholeSnapshot?> LoadSnapshotAsync(
        this StoreClient store, Proto.SnapshotCriteria criteria, CancellationToken cancellation)
    {
        var search = criteria;
        while (true)
        {
            var reply = await store.QueryAsync(new Proto.Query { SelectSnapshot = search }, cancellation).ConfigureAwait(false);
            if (reply.HasContinueAt)
            {
                search = new Proto.SnapshotCriteria(criteria) { MaxSequenceNr = reply.ContinueAt };
                continue;
            }

            store.Deletions.Note(criteria.PersistenceId, reply.DeletedTo);
            if (reply.Snapshot is not { } found)
            {
                return null;
            }

            if (await DownloadAsync(store, found, reply.Part, cancellation).ConfigureAwait(false) is { } data
                && (found.Parts == 1 || await IsStoredAsync(store, criteria.PersistenceId, found, cancellation).ConfigureAwait(false)))
            {
                var payload = new Proto.Payload { SerializerId = found.SerializerId, Manifest = found.Manifest, Data = data };
                return new WholeSnapshot(found.SequenceNr, found.Timestamp, payload);
            }

            // The snapshot was deleted meanwhile, probably because there is a newer one.
            search = criteria;
        }
    }

    public static async Task DeleteSnapshotsAsync(this StoreClient store, Proto.SnapshotCriteria criteria, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var reply = await store.ProposeAsync(new Proto.Command { DeleteSnapshots = criteria }).ConfigureAwait(false);
            if (!reply.HasContinueAt)
            {
                return;
            }

            criteria = new Proto.SnapshotCriteria(criteria) { MaxSequenceNr = reply.ContinueAt };
        }
    }

    /// <summary>The first part opens the upload, and the last one makes it visible. The others may commit in any order.</summary>
    private static async Task UploadAsync(StoreClient store, string id, WholeSnapshot whole, int atOnce, CancellationToken cancellation)
    {
        var bytes = whole.Payload.Data.Memory;
        var snapshot = RowOf(whole);
        snapshot.Upload = $"{Guid.NewGuid():N}";
        snapshot.Parts = Math.Max(1, (bytes.Length + StoreLimits.PageBytes - 1) / StoreLimits.PageBytes);
        var last = snapshot.Parts - 1;
        int[][] rounds = last == 0 ? [[0]] : [[0], .. Enumerable.Range(1, last - 1).Chunk(atOnce), [last]];
        foreach (var parts in rounds)
        {
            cancellation.ThrowIfCancellationRequested();
            await Task.WhenAll(parts.Select(SendAsync)).ConfigureAwait(false);
        }

        Task SendAsync(int part)
        {
            var rest = bytes[(part * StoreLimits.PageBytes)..];
            var data = UnsafeByteOperations.UnsafeWrap(rest[..Math.Min(rest.Length, StoreLimits.PageBytes)]);
            var save = new Proto.SavePart { PersistenceId = id, Snapshot = snapshot, Part = part, Data = data };
            return store.ProposeAsync(new Proto.Command { SavePart = save });
        }
    }

    /// <summary>Returns the bytes of a snapshot, or null if a part is gone.</summary>
    private static async Task<ByteString?> DownloadAsync(
        StoreClient store, Proto.Snapshot snapshot, ByteString firstPart, CancellationToken cancellation)
    {
        var rest = await store.Downloads.ReadRestAsync(store, snapshot, cancellation).ConfigureAwait(false);
        using var data = new MemoryStream(Math.Min(firstPart.Length * snapshot.Parts, StoreLimits.MaxSnapshotBytes));
        firstPart.WriteTo(data);
        foreach (var part in rest)
        {
            if (part is null)
            {
                return null;
            }

            part.WriteTo(data);
        }

        return UnsafeByteOperations.UnsafeWrap(data.GetBuffer().AsMemory(0, (int)data.Length));
    }

    /// <summary>
    /// Whether a snapshot has outlasted its download. After a deletion, any caller could have uploaded other parts with the same id, which
    /// this snapshot's serializer must not read.
    /// </summary>
    private static async Task<bool> IsStoredAsync(StoreClient store, string id, Proto.Snapshot snapshot, CancellationToken cancellation)
    {
        var same = new Proto.SnapshotCriteria
        {
            PersistenceId = id,
            MinSequenceNr = snapshot.SequenceNr,
            MaxSequenceNr = snapshot.SequenceNr,
            MinTimestamp = snapshot.Timestamp,
            MaxTimestamp = snapshot.Timestamp,
        };
        var reply = await store.QueryAsync(new Proto.Query { SelectSnapshot = same }, cancellation).ConfigureAwait(false);
        return snapshot.Equals(reply.Snapshot);
    }

    private static Proto.Snapshot RowOf(WholeSnapshot whole) => new()
    {
        SequenceNr = whole.SequenceNr,
        Timestamp = whole.Timestamp,
        SerializerId = whole.Payload.SerializerId,
        Manifest = whole.Payload.Manifest,
    };
}
