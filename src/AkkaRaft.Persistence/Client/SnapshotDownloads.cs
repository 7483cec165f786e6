using Google.Protobuf;

namespace AkkaRaft.Persistence.Client;

/// <summary>
/// Downloads the large snapshots of an actor system one after the other, each with many parts at once. If they shared a slow link evenly,
/// all their recoveries would time out, and so would the next attempts. Thread-safe.
/// </summary>
internal sealed class SnapshotDownloads
{
    /// <summary>Eight megabytes can then be on their way, which also fills a long link.</summary>
    public const int MaxParts = 32;

    private readonly Permits _turn = new(1);
    private readonly Permits _parts = new(MaxParts);

    /// <summary>Returns all parts of a snapshot but its first. If it has been deleted, one of them is null.</summary>
    /// <exception cref="TimeoutException">The earlier downloads take too long.</exception>
    public async Task<ByteString?[]> ReadRestAsync(StoreClient store, Proto.Snapshot snapshot, CancellationToken cancellation)
    {
        if (snapshot.Parts == 1)
        {
            return [];
        }

        List<Task<ByteString?>> reads = [];

        // Akka does not cancel a load when its recovery times out. A late one would only waste the link.
        const string advice = "Start the actor again. To avoid this, lower akka.persistence.max-concurrent-recoveries.";
        await store.AwaitTurnAsync(_turn, "downloads", advice, cancellation).ConfigureAwait(false);
        try
        {
            for (var part = 1; part < snapshot.Parts && !reads.Exists(read => read.IsFaulted); part++)
            {
                await _parts.AcquireAsync(cancellation).ConfigureAwait(false);
                reads.Add(ReadAsync(store, new Proto.PartKey { Upload = snapshot.Upload, Part = part }, cancellation));
            }
        }
        finally
        {
            _turn.Release();
        }

        return await Task.WhenAll(reads).ConfigureAwait(false);
    }

    private async Task<ByteString?> ReadAsync(StoreClient store, Proto.PartKey key, CancellationToken cancellation)
    {
        try
        {
            var reply = await store.QueryAsync(new Proto.Query { ReadPart = key }, cancellation).ConfigureAwait(false);
            return reply.HasPart ? reply.Part : null;
        }
        finally
        {
            _parts.Release();
        }
    }
}
