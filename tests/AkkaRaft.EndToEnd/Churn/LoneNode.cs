using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Messages;
using AkkaRaft.Sharding;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Churn;

/// <summary>A process with a cluster of one node, in the heap of a 540 MiB container, and its passing clients.</summary>
internal sealed class LoneNode : IAsyncDisposable
{
    public const string Entity = "party";

    private readonly Deployment _kind;
    private readonly TestTls _tls;
    private readonly ProcessProbe _probe = new();
    private readonly TemporaryFolder _folder = new();
    private readonly TestCluster? _program;
    private readonly RunningProgram? _host;
    private readonly ActorPath _server;
    private readonly PlainClients _clients;

    public LoneNode(Deployment kind, TestTls tls)
    {
        _kind = kind;
        _tls = tls;
        if (kind == Deployment.Program)
        {
            _program = TestCluster.Start(new TestClusterOptions { Nodes = 1, Environment = EnvironmentFor(_probe) });
            _server = ActorPath.Parse(_program.Contacts[0]);
            _clients = new PlainClients(new Raft.Query(new GetKey("key")), tls: null);
            return;
        }

        var port = Ports.Free(1)[0];
        string[] command = ["dotnet", typeof(LoneNode).Assembly.Location, LoneHostCommand.Name, $"{kind}", $"{port}", tls.Folder];
        var environment = EnvironmentFor(_probe).ToDictionary(each => each.Key, string? (each) => each.Value);
        _host = new RunningProgram(_folder.Path, command, environment);
        var hasTls = kind == Deployment.HostWithTls;
        var isRegion = kind == Deployment.Region;
        var name = isRegion ? RegionRequest.ActorNameOf(LoneHostCommand.Region) : "raft";
        _server = ActorPath.Parse($"akka.{(hasTls ? "ssl." : "")}tcp://{LoneHostCommand.SystemName}@127.0.0.1:{port}/user/{name}");
        object request = isRegion ? new ShardingEnvelope(Entity, new Quote(0)) : new Raft.Query(new Quote(0));
        _clients = new PlainClients(request, hasTls ? tls : null);
    }

    public int Port => _server.Address.Port!.Value;

    public int ProcessId => _program?.ProcessId(0) ?? _host!.Id;

    /// <summary>Only AkkaRaft's own transport answers under another name.</summary>
    private bool HasOwnTransport => _kind is Deployment.Program or Deployment.HostWithTls;

    public static Dictionary<string, string> EnvironmentFor(ProcessProbe probe) =>
        probe.Variables.Concat(MemoryLimit.EnvironmentOf(MemoryLimit.SmallContainer)).ToDictionary();

    public Task<Footprint> MeasureAsync() => _probe.MeasureAsync(ProcessId);

    /// <summary>Starts a host with a <see cref="RaftClient"/>, or with a proxy if the node has a region.</summary>
    /// <param name="port">A port that is forwarded to the node, if the client must use one.</param>
    public async Task<TestHost> StartClientAsync(int? port = null)
    {
        var contact = $"{_server.Address.WithPort(port ?? Port)}";
        var client = new TestHost(akka =>
        {
            akka.WithRemoting("127.0.0.1", 0).AddHocon("akka-raft.client.timeout = 60s", HoconAddMode.Prepend);
            if (_kind == Deployment.HostWithTls)
            {
                akka.WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf($"{TestTls.App}.pem"), _tls.FileOf($"{TestTls.App}.key"));
            }

            _ = _kind == Deployment.Region
                ? akka.WithRaftRegionProxy<Bulletin>(LoneHostCommand.Region, LoneHostCommand.Extractor, to => to.ContactPoints.Add(contact))
                : akka.WithRaftClient(to => to.ContactPoints.Add(contact));
        });
        await client.StartAsync();
        return client;
    }

    /// <summary>Lets a real client come and go, and for a region a proxy as well.</summary>
    public async Task PassSystemAsync()
    {
        await _clients.PassAsSystemAsync(_server);
        if (_kind == Deployment.Region)
        {
            await using var proxy = await StartClientAsync();
            Assert.Equal("0", await RaftRegion.Get(proxy.System).QueryAsync(Entity, new Quote(0)));
        }
    }

    /// <summary>Every tenth of these clients dials another name, as through a forwarded port.</summary>
    /// <remarks>At most a hundred come in a second. Real ones come more slowly, and tables keep the size of their peak.</remarks>
    public async Task PassOnWireAsync(int clients, int asks = 1)
    {
        var alias = ActorPath.Parse($"{_server.Address.WithHost("localhost")}{_server.ToStringWithoutAddress()}");
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(40));
        foreach (var numbers in Enumerable.Range(0, clients).Chunk(4))
        {
            await Task.WhenAll(numbers.Select(number =>
                _clients.PassOnWireAsync(HasOwnTransport && number % 10 == 0 ? alias : _server, number, asks)));
            await timer.WaitForNextTickAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _host?.Dispose();
        if (_program is not null)
        {
            await _program.DisposeAsync();
        }

        _folder.Dispose();
        _probe.Dispose();
    }
}
