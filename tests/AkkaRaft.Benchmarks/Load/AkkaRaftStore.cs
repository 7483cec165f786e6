using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Transport;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>A <see cref="KeyValueClient"/> with the default settings, except for the timeout.</summary>
internal sealed class AkkaRaftStore(IReadOnlyList<string> contacts, Certificates? certificates) : IStoreClient
{
    private readonly ClusterConnection _session = Connect(contacts, StoreClient.Timeout, certificates);

    /// <summary>Starts the program's own client, with TLS if there are certificates.</summary>
    public static ClusterConnection Connect(IReadOnlyList<string> contacts, TimeSpan timeout, Certificates? certificates)
    {
        if (certificates is null)
        {
            return ClusterConnection.Start(contacts, timeout);
        }

        var files = new TlsFiles(
            new TlsFile("the CA", certificates.Ca),
            new TlsFile("the certificate", certificates.CertificateOf(Certificates.Client)),
            new TlsFile("the key", certificates.KeyOf(Certificates.Client)),
            ValidateHostName: false);
        return ClusterConnection.Start(contacts, timeout, TlsIdentity.Load(files));
    }

    public async Task<long> SetAsync(string key, byte[] value, CancellationToken cancellation) =>
        (await _session.KeyValue.SetAsync(key, value, cancellationToken: cancellation)).Revision;

    public async Task<StoredValue?> GetAsync(string key, CancellationToken cancellation) =>
        await _session.KeyValue.GetAsync(key, cancellationToken: cancellation) is { } entry
            ? new StoredValue(entry.Value.Memory, entry.Revision)
            : null;

    public ValueTask DisposeAsync() => _session.DisposeAsync();
}
