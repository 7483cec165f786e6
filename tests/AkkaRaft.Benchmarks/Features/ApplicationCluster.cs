using AkkaRaft.Benchmarks.Application;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Features;

/// <summary>Processes of a user's application, each with its own HOCON file. The first node leads.</summary>
internal sealed class ApplicationCluster : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<Worker> _processes = [];
    private readonly IReadOnlyList<int> _ports = Ports.Free(ClusterSettings.Nodes);
    private readonly Certificates? _certificates;
    private readonly string _hocon;

    public ApplicationCluster(Certificates? certificates, string hocon)
    {
        _certificates = certificates;
        _hocon = hocon;
        Contacts = [.. _ports.Select(port => $"akka{(certificates is null ? "" : ".ssl")}.tcp://{Roles.SystemName}@127.0.0.1:{port}")];
    }

    public IReadOnlyList<string> Contacts { get; }

    /// <summary>Starts three nodes, and returns the callers in the first.</summary>
    public async Task<Callers> StartNodesAsync(Role role, CancellationToken cancellation)
    {
        var nodes = Enumerable.Range(0, _ports.Count).Select(node => Start(role, $"node{node + 1}", NodeHocon(role, node), Contacts));
        List<Worker> started = [.. nodes];
        List<int> ids = [.. started.Select(node => node.Program.Id)];
        var callers = await Task.WhenAll(started.Select(node => Callers.OfAsync(node, ids, cancellation)));
        return callers[0];
    }

    /// <summary>Starts a process that only calls. The leader must be the first contact.</summary>
    public Task<Callers> StartCallersAsync(
        Role role, IReadOnlyList<string> contacts, IReadOnlyList<int> nodes, CancellationToken cancellation) =>
        Callers.OfAsync(Start(role, Certificates.Client, hocon: "", contacts), nodes, cancellation);

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _folder.Dispose();
    }

    private string NodeHocon(Role role, int node)
    {
        var directory = Path.Combine(_folder.Path, $"node{node + 1}");
        var remoting = $$"""
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{_ports[node]}} }
            {{(role == Role.Node ? "akka-raft.data-directory" : "benchmark.directory")}} = "{{directory}}"
            {{(_certificates is null ? "" : $"akka-raft.tls.client-ca = \"{_certificates.ClientCa}\"")}}
            """;
        return role == Role.RegionHost ? remoting : $$"""
            {{remoting}}
            akka-raft.server-id = node{{node + 1}}
            akka-raft.priority = {{(node == 0 ? 1 : 0)}}
            akka-raft.members { {{string.Join(", ", _ports.Select((port, i) => $"node{i + 1} = \"127.0.0.1:{port}\""))}} }
            """;
    }

    private Worker Start(Role role, string name, string hocon, IReadOnlyList<string> contacts)
    {
        var tls = _certificates is not { } files ? "" : $$"""
            akka.remote.dot-netty.tcp.enable-ssl = on
            akka-raft.tls { ca = "{{files.Ca}}", certificate = "{{files.CertificateOf(name)}}", key = "{{files.KeyOf(name)}}" }
            """;
        var file = Path.Combine(_folder.Path, $"{name}-{role}.conf");
        File.WriteAllLines(file, ["akka-raft.event-loop = on", hocon, tls, _hocon]);

        // The copy in this program's folder would not have the application's own settings of the runtime.
        var project = typeof(Roles).Assembly.GetName().Name!;
        var program = Path.Combine(Repository.Root, "tests", project, "bin", "Release", "net10.0", project);
        _processes.Add(new Worker("", [program, $"{role}", file, .. contacts], ClusterSettings.NodeEnvironment));
        return _processes[^1];
    }
}
