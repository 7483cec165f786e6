using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>A <see cref="KeyValueClient"/> with the settings that any user gets, but for the timeout.</summary>
internal sealed class AkkaRaftStore(IReadOnlyList<string> contacts) : IStoreClient
{
    private readonly ClusterConnection _session = ClusterConnection.Start(contacts, StoreClient.Timeout);

    public async Task<long> SetAsync(string key, byte[] value, CancellationToken cancellation) =>
        (await _session.KeyValue.SetAsync(key, value, cancellationToken: cancellation)).Revision;

    public async Task<StoredValue?> GetAsync(string key, CancellationToken cancellation) =>
        await _session.KeyValue.GetAsync(key, cancellationToken: cancellation) is { } entry
            ? new StoredValue(entry.Value.Memory, entry.Revision)
            : null;

    public ValueTask DisposeAsync() => _session.DisposeAsync();
}
