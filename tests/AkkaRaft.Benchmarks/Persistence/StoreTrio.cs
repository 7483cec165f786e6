using System.Text.Json;
using AkkaRaft.Benchmarks.Commands;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Persistence;

/// <summary>Three processes that are the servers of AkkaRaft.Persistence.</summary>
internal sealed class StoreTrio : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<Worker> _servers = [];

    public StoreTrio(bool usesEventLoop)
    {
        var options = new PersistenceHostOptions { Ports = Ports, Folder = _folder.Path, UsesEventLoop = usesEventLoop };
        for (var server = 0; server < Ports.Count; server++)
        {
            _servers.Add(Worker.OfThisProgram(PersistenceHostCommand.Name, JsonSerializer.Serialize(options with { Server = server })));
        }
    }

    public IReadOnlyList<int> Ports { get; } = Testing.Ports.Free(3);

    public static string AddressOf(int port) => $"akka.tcp://app@127.0.0.1:{port}";

    public void Kill(int server) => _servers[server].Program.Kill();

    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        _folder.Dispose();
    }
}
