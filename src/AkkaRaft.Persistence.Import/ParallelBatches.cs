namespace AkkaRaft.Persistence.Import;

/// <summary>Works on several items at once, but never on many large ones. A snapshot can have 64 MiB.</summary>
internal static class ParallelBatches
{
    /// <summary>A batch ends with the item that reaches this size.</summary>
    public const int BatchBytes = 16 << 20;

    private const int MaxBatchItems = 1024;

    public static async Task ForEachAsync<T>(
        IAsyncEnumerable<T> items, Func<T, int> bytesOf, ParallelOptions options, Func<T, CancellationToken, ValueTask> work)
    {
        List<T> batch = [];
        long bytes = 0;
        await foreach (var item in items.ConfigureAwait(false))
        {
            batch.Add(item);
            bytes += bytesOf(item);
            if (bytes >= BatchBytes || batch.Count == MaxBatchItems)
            {
                await Parallel.ForEachAsync(batch, options, work).ConfigureAwait(false);
                batch.Clear();
                bytes = 0;
            }
        }

        await Parallel.ForEachAsync(batch, options, work).ConfigureAwait(false);
    }
}
