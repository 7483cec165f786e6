using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Core;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>Nodes of <c>akkaraft</c>, with the settings of the <c>hocon/cluster.conf</c> next to their program.</summary>
internal class AkkaRaftCluster : BenchmarkCluster
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(2);
    private readonly List<string> _files = [];
    private readonly Lazy<ClusterConnection> _session;
    private readonly Scraper? _scraper;
    private readonly int[] _etcdPorts;

    public AkkaRaftCluster(SystemUnderTest system, ClusterSettings settings)
        : base(system, settings)
    {
        var free = (settings.Ports ?? Ports.Free(ClusterSettings.PortCount)).Chunk(ClusterSettings.Nodes).ToList();
        var ports = free[0];
        Contacts = [.. ports.Select((port, i) => ContactPoint.Parse($"{settings.HostOf(i)}:{port}", settings.Tls))];
        var httpPorts = system.IsScraped ? free[1] : [];
        _etcdPorts = system.ServesEtcd ? free[2] : [];
        var members = string.Concat(ports.Select((port, i) =>
            $"    {{ id = node{i + 1}, address = \"{ContactPoint.AddressAt(settings.HostOf(i), port, settings.Tls)}\" }}\n"));
        var common = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(system.Program))!, "hocon", "cluster.conf");
        foreach (var (i, port) in ports.Index())
        {
            var file = Path.Combine(Folder, $"node{i + 1}.conf");
            File.WriteAllText(file, $$"""
                include "{{common}}"

                akka-raft.data-directory = "{{Path.Combine(Folder, $"node{i + 1}")}}"
                akkaraft.http.port = {{httpPorts.ElementAtOrDefault(i)}}
                akkaraft.etcd.port = {{_etcdPorts.ElementAtOrDefault(i)}}
                akka.remote.dot-netty.tcp { hostname = "{{settings.HostOf(i)}}", port = {{port}} }
                akka-raft {
                  cluster-id = "benchmark"
                  server-id = node{{i + 1}}
                  members = [
                {{members}}  ]
                }
                {{TlsHocon($"node{i + 1}")}}
                {{(settings.SnapshotEntries is { } entries ? $"akka-raft.snapshot-entries = {entries}" : "")}}
                {{system.Hocon}}
                {{settings.Hocon}}

                """);
            _files.Add(file);
        }

        _scraper = system.IsScraped ? new Scraper(httpPorts) : null;
        _session = new Lazy<ClusterConnection>(() => AkkaRaftStore.Connect(Contacts, StatusTimeout, Certificates));
    }

    public override IReadOnlyList<string> Contacts { get; }

    public override async Task<IReadOnlyList<string>> LoadContactsAsync(CancellationToken cancellation)
    {
        if (System.Client == SystemKind.AkkaRaft)
        {
            return Contacts;
        }

        string[] urls = [.. _etcdPorts.Select(port => $"{Scheme}://127.0.0.1:{port}")];
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = Certificates?.ClientOptions() ?? new() });
        await WaitAsync($"the etcd ports of {System.Label}", async () =>
        {
            await Task.WhenAll(urls.Select(url => http.GetStringAsync($"{url}/health", cancellation)));
            return true;
        }, cancellation);
        return Settings.AllEtcdEndpoints ? urls : [urls[await LeaderAsync(cancellation)]];
    }

    public override Task FormAsync() => Settings.Machines?[0].RunAsync(OperatorCommand("form --timeout 120")) ?? Task.CompletedTask;

    public override string BackupCommand(string file) => OperatorCommand($"backup '{file}'");

    public override async Task<NodeState> StateAsync(int node, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(StatusTimeout);
        var status = await _session.Value.Client.StatusAsync(Contacts[node], cancellationToken: deadline.Token);
        return new NodeState(status.Role == RaftRole.Leader, (ulong)status.LastApplied.Value, (ulong)status.Term.Value);
    }

    public override async ValueTask DisposeAsync()
    {
        if (_scraper is not null)
        {
            await _scraper.DisposeAsync();
        }

        if (_session.IsValueCreated)
        {
            await _session.Value.DisposeAsync();
        }

        await base.DisposeAsync();
    }

    protected override (string Program, IReadOnlyList<string> Arguments) CommandOf(int node) =>
        (System.Program, ["node", "--config", _files[node], Node.Hosting.NodeRunner.StopWithParent]);

    private string OperatorCommand(string arguments) =>
        $"'{System.Program}' {arguments} --contact {Contacts[0]} --tls-ca '{Certificates!.Ca}'"
        + $" --tls-cert '{Certificates.CertificateOf("node1")}' --tls-key '{Certificates.KeyOf("node1")}'";

    /// <summary>Returns the settings of <c>hocon/tls.conf</c> for a node, or nothing without TLS.</summary>
    private string TlsHocon(string node) => Certificates is not { } files ? "" : $$"""
        akka-raft.tls { ca = "{{files.Ca}}", client-ca = "{{files.ClientCa}}" }
        akka-raft.tls { certificate = "{{files.CertificateOf(node)}}", key = "{{files.KeyOf(node)}}" }
        akkaraft.etcd { cert-file = "{{files.CertificateOf(node)}}", key-file = "{{files.KeyOf(node)}}" }
        akkaraft.etcd.trusted-ca-file = "{{files.ClientCa}}"
        akka.remote.dot-netty.tcp { enable-ssl = on, ssl.require-mutual-authentication = on }
        """;
}
