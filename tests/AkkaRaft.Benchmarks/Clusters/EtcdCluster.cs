using System.Globalization;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Testing;
using dotnet_etcd;
using Etcdserverpb;

namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>Nodes of <c>etcd</c> with its default settings.</summary>
internal sealed class EtcdCluster : BenchmarkCluster
{
    private const string WalSyncs = "etcd_disk_wal_fsync_duration_seconds_count ";
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(2);
    private readonly IReadOnlyList<int> _ports;
    private readonly IReadOnlyList<EtcdClient> _clients;

    public EtcdCluster(SystemUnderTest system, ClusterSettings settings)
        : base(system, settings)
    {
        _ports = settings.Ports ?? Ports.Free(ClusterSettings.PortCount);
        Contacts = [.. _ports.Take(ClusterSettings.Nodes).Select((port, node) => $"{Scheme}://{settings.HostOf(node)}:{port}")];
        _clients = [.. Contacts.Select(contact => EtcdStore.Open([contact], Certificates))];
    }

    public override IReadOnlyList<string> Contacts { get; }

    public override async Task<IReadOnlyList<string>> LoadContactsAsync(CancellationToken cancellation) =>
        Settings.AllEtcdEndpoints ? Contacts : [Contacts[await LeaderAsync(cancellation)]];

    public override string BackupCommand(string file) =>
        $"'{System.Program}ctl' snapshot save '{file}' --endpoints {Contacts[0]} --cacert '{Certificates!.Ca}'"
        + $" --cert '{Certificates.CertificateOf(Certificates.Client)}' --key '{Certificates.KeyOf(Certificates.Client)}'";

    public override async Task<NodeState> StateAsync(int node, CancellationToken cancellation)
    {
        var status = await _clients[node].StatusAsync(
            new StatusRequest(), deadline: DateTime.UtcNow + StatusTimeout, cancellationToken: cancellation);
        return new NodeState(status.Leader != 0 && status.Leader == status.Header.MemberId, status.RaftAppliedIndex, status.RaftTerm);
    }

    public override async Task<long?> CountedSyncsAsync(CancellationToken cancellation)
    {
        using var http = new HttpClient();
        var urls = Enumerable.Range(0, ClusterSettings.Nodes).Select(HttpUrl);
        var pages = await Task.WhenAll(urls.Select(url => http.GetStringAsync($"{url}/metrics", cancellation)));
        return pages.Sum(page => page.Split('\n').Where(line => line.StartsWith(WalSyncs, StringComparison.Ordinal))
            .Sum(line => (long)double.Parse(line[WalSyncs.Length..], CultureInfo.InvariantCulture)));
    }

    public override ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
        {
            client.Dispose();
        }

        return base.DisposeAsync();
    }

    protected override (string Program, IReadOnlyList<string> Arguments) CommandOf(int node)
    {
        var peers = Enumerable.Range(0, ClusterSettings.Nodes).Select(i => $"node{i + 1}={PeerUrl(i)}");
        return (System.Program,
        [
            "--name", $"node{node + 1}",
            "--data-dir", Path.Combine(Folder, $"node{node + 1}"),
            "--listen-client-urls", Contacts[node], "--advertise-client-urls", Contacts[node],
            "--listen-peer-urls", PeerUrl(node), "--initial-advertise-peer-urls", PeerUrl(node),
            "--initial-cluster", string.Join(',', peers), "--initial-cluster-token", Path.GetFileName(Folder),
            "--logger=zap", "--log-level", "error",
            .. TlsArguments(node),
            .. Settings.SnapshotEntries is { } entries ? [$"--snapshot-count={entries}"] : Array.Empty<string>(),
        ]);
    }

    private string[] TlsArguments(int node)
    {
        if (Certificates is not { } files)
        {
            return [];
        }

        var certificate = files.CertificateOf($"node{node + 1}");
        var key = files.KeyOf($"node{node + 1}");
        return
        [
            "--client-cert-auth", "--trusted-ca-file", files.ClientCa, "--cert-file", certificate, "--key-file", key,
            "--peer-client-cert-auth", "--peer-trusted-ca-file", files.Ca, "--peer-cert-file", certificate, "--peer-key-file", key,

            // etcd advises this for production. On a TLS port that also serves HTTP, it passes gRPC through Go's slower HTTP server.
            "--listen-client-http-urls", HttpUrl(node),
        ];
    }

    private string PeerUrl(int node) => $"{Scheme}://{Settings.HostOf(node)}:{_ports[ClusterSettings.Nodes + node]}";

    private string HttpUrl(int node) => Settings.Tls ? $"http://127.0.0.1:{_ports[(2 * ClusterSettings.Nodes) + node]}" : Contacts[node];
}
