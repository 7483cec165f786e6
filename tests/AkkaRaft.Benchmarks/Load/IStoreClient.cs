using AkkaRaft.Benchmarks.Clusters;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>A value that was read.</summary>
/// <param name="Value">Its bytes.</param>
/// <param name="Revision">The revision of the write that stored it.</param>
internal readonly record struct StoredValue(ReadOnlyMemory<byte> Value, long Revision);

/// <summary>
/// A client of a measured system. It can be used from any thread, and its failures are those of <see cref="StoreFailures"/>.
/// </summary>
internal interface IStoreClient : IAsyncDisposable
{
    /// <summary>Sets a key.</summary>
    /// <returns>The revision of the write.</returns>
    Task<long> SetAsync(string key, byte[] value, CancellationToken cancellation);

    /// <summary>Does a linearizable read of a key.</summary>
    /// <returns>The value, or null if the key does not exist.</returns>
    Task<StoredValue?> GetAsync(string key, CancellationToken cancellation);
}

/// <summary>Opens clients.</summary>
internal static class StoreClient
{
    /// <summary>The timeout of an operation.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Opens a client of a system.</summary>
    /// <param name="kind">The kind of the system.</param>
    /// <param name="contacts">Where its nodes are reached.</param>
    /// <param name="certificates">The files for TLS; null without it.</param>
    public static IStoreClient Open(SystemKind kind, IReadOnlyList<string> contacts, Certificates? certificates) => kind switch
    {
        SystemKind.Etcd => new EtcdStore(contacts, certificates),
        SystemKind.Grpc => new GrpcStore(contacts[0], certificates),
        _ => new AkkaRaftStore(contacts, certificates),
    };
}
