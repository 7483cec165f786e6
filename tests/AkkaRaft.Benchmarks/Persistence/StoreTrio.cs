using System.Text.Json;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Commands;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Persistence;

/// <summary>Three processes that are the servers of AkkaRaft.Persistence, with TLS.</summary>
internal sealed class StoreTrio : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<Worker> _servers = [];

    public StoreTrio(bool usesEventLoop)
    {
        Certificates.Issue(_folder.Path);
        Options = new PersistenceHostOptions { Ports = Ports.Free(3), Folder = _folder.Path, UsesEventLoop = usesEventLoop };
        for (var server = 0; server < Options.Ports.Count; server++)
        {
            _servers.Add(Worker.OfThisProgram(PersistenceHostCommand.Name, JsonSerializer.Serialize(Options with { Server = server })));
        }
    }

    /// <summary>The options of a client.</summary>
    public PersistenceHostOptions Options { get; }

    public static string AddressOf(int port) => $"akka.ssl.tcp://app@127.0.0.1:{port}";

    public void Kill(int server) => _servers[server].Program.Kill();

    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        _folder.Dispose();
    }
}
