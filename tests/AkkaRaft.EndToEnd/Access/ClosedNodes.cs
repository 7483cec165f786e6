using System.Collections.Concurrent;
using System.Net;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Dashboard;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Etcd;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Sharding;
using AkkaRaft.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>
/// The program, a host or a region, closed as the guide says: TLS with both roles, the guards, and users where there can be any.
/// </summary>
internal sealed class ClosedNodes : IAsyncDisposable
{
    public const string Password = "correct horse";
    public const string Region = "guests";

    private const string ForTests = "akka-raft.client.timeout = 60s, akka.coordinated-shutdown.run-by-actor-system-terminate = off";

    private readonly TestAuthority _authority = new("members");
    private readonly TemporaryFolder _folder = new();
    private readonly List<WebApplication> _hosts = [];
    private TestCluster? _program;

    public ClosedNodes(NodeKind kind)
    {
        Kind = kind;
        Tls = new TestTls(_authority).WithClientRole();
    }

    public NodeKind Kind { get; }

    public TestTls Tls { get; }

    /// <summary>The number of nodes. A region always has three.</summary>
    public int Count { get => Kind == NodeKind.Region ? 3 : field; init; } = 1;

    /// <summary>Whether hosts call <c>WithRaftGuards</c>. The program always has the guards.</summary>
    public bool HasGuards { get; init; } = true;

    public IReadOnlyList<int> AkkaPorts { get; private set; } = [];

    /// <summary>What the application's own actor in a host, <c>/user/orders</c>, has received.</summary>
    public ConcurrentQueue<object> Orders { get; } = new();

    /// <summary>The actor system of the first host.</summary>
    public ActorSystem System => _hosts[0].Services.GetRequiredService<ActorSystem>();

    /// <summary>The ports of the first node.</summary>
    public Dictionary<ListenerKind, int> Ports { get; } = [];

    public ConcurrentQueue<string> Log { get; } = new();

    public int ProcessId => _program?.ProcessId(0) ?? Environment.ProcessId;

    public string Address => $"akka.ssl.tcp://akkaraft@127.0.0.1:{Ports[ListenerKind.Akka]}";

    public async Task StartAsync()
    {
        if (Kind == NodeKind.Program)
        {
            StartProgram();
        }
        else
        {
            await StartHostsAsync(Count);
        }

        if (Kind == NodeKind.Region)
        {
            var region = RaftRegion.Get(System);
            await region.ProposeAsync(RegionNodes.Entity, new Invite("first"));
            return;
        }

        await AddUsersAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await (_program?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_hosts.Select(host => host.Services.GetRequiredService<ActorSystem>().Terminate()));
        foreach (var host in _hosts)
        {
            await host.DisposeAsync();
        }

        Tls.Dispose();
        _authority.Dispose();
        _folder.Dispose();
    }

    private void StartProgram()
    {
        var bothCas = _folder.File("both-cas.pem", $"{Tls.Authority.Pem}\n{Tls.ClientAuthority!.Pem}");
        var etcd = $$"""
            akkaraft.etcd {
              cert-file = ${akka-raft.tls.certificate}, key-file = ${akka-raft.tls.key}, trusted-ca-file = {{HoconText.Quote(bothCas)}}
            }
            akka.loglevel = DEBUG
            akka.remote { log-received-messages = on, log-sent-messages = on }
            """;
        _program = TestCluster.Prepare(
            new TestClusterOptions { Nodes = Count, Tls = Tls, WithEtcd = true, Output = (_, line) => Log.Enqueue(line) });
        File.AppendAllText(_program.Nodes[0].ConfigFile, $"{etcd}\n");
        AkkaPorts = [.. _program.Contacts.Select(contact => new Uri(contact).Port)];
        Ports[ListenerKind.Akka] = AkkaPorts[0];
        Ports[ListenerKind.Etcd] = new Uri(_program.EtcdUrls[0]).Port;
        Ports[ListenerKind.Http] = _program.ServeHttp()[0];
        for (var node = 0; node < Count; node++)
        {
            _program.StartNode(node);
        }
    }

    private async Task StartHostsAsync(int count)
    {
        var ports = Testing.Ports.Free((2 * count) + 1);
        AkkaPorts = [.. ports.Take(count)];
        Ports[ListenerKind.Akka] = ports[0];
        Ports[ListenerKind.Own] = ports[count];
        if (Kind == NodeKind.Host)
        {
            Ports[ListenerKind.Etcd] = ports[^1];
        }

        _hosts.AddRange(Enumerable.Range(0, count).Select(node => CreateHost(node, [.. AkkaPorts], ports[count + node])));
        await Task.WhenAll(_hosts.Select(host => Task.Run(() => host.StartAsync())));
    }

    private WebApplication CreateHost(int node, int[] akkaPorts, int ownPort)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders().AddProvider(new LineLogger(node == 0 ? Log : new()));
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, ownPort);
            if (node == 0 && Ports.TryGetValue(ListenerKind.Etcd, out var port))
            {
                kestrel.ListenEtcd(new IPEndPoint(IPAddress.Loopback, port), RequireCertificates());
            }
        });
        var name = $"node{node + 1}";
        builder.Services.AddAkka("akkaraft", akka =>
        {
            // The guards come first, so they must also cover the servers that are added later.
            (HasGuards ? akka.WithRaftGuards() : akka)
                .WithRaftLogging()
                .WithRaftTls(
                    Tls.FileOf("ca.pem"), Tls.FileOf($"{name}.pem"), Tls.FileOf($"{name}.key"),
                    clientCaFile: Tls.FileOf("client-ca.pem"), crlFile: Tls.FileOf("crl.pem"))
                .AddHocon(ForTests, HoconAddMode.Prepend)
                .WithActors((system, _) => system.ActorOf(actor => actor.ReceiveAny((order, _) => Orders.Enqueue(order)), "orders"));
            AddServers(akka, node, akkaPorts, Path.Combine(_folder.Path, name));
        });
        if (Kind == NodeKind.Host && node == 0)
        {
            builder.Services.AddEtcd();
        }

        var app = builder.Build();
        app.MapGet("/hello", () => "hello");
        app.MapFallback("/v3/docs/{*page}", () => "the host's own");
        app.MapRaftDashboard();
        if (Kind == NodeKind.Host && node == 0)
        {
            app.MapEtcd();
        }

        return app;
    }

    private void AddServers(AkkaConfigurationBuilder akka, int node, int[] ports, string data)
    {
        if (Kind == NodeKind.Host)
        {
            akka.WithRaft<KeyValueStore>(raft =>
            {
                raft.ServerId = $"node{node + 1}";
                raft.AddMembers([.. ports.Select((port, each) => $"node{each + 1}=127.0.0.1:{port}")]).UseSqlite(data);
            });
            return;
        }

        akka.WithRemoting("127.0.0.1", ports[node])
            .WithClustering(new ClusterOptions { SeedNodes = [.. ports.Select(port => $"akka.ssl.tcp://akkaraft@127.0.0.1:{port}")] })
            .AddHocon(RegionNodes.QuickCluster, HoconAddMode.Prepend)
            .WithRaftRegion(Region, _ => new GuestList(), HashCodeMessageExtractor.Create(1, _ => null), region => region.UseSqlite(data));
    }

    private HttpsConnectionAdapterOptions RequireCertificates() => new()
    {
        ServerCertificate = Tls.Certificate("node1"),
        ClientCertificateMode = ClientCertificateMode.RequireCertificate,
        OnAuthenticate = (_, tls) => tls.CertificateChainPolicy = WebCaller.Trusting(Tls),
    };

    private async Task AddUsersAsync()
    {
        using var etcd = new WebCaller(this, Caller.Certified);
        await Eventually.IsTrueAsync("the etcd port", () => etcd.TryPageAsync(ListenerKind.Etcd, "/health"));
        await etcd.PostAsync("auth/user/add", $$"""{"name": "root", "password": "{{Password}}"}""");
        await etcd.PostAsync("auth/user/add", $$"""{"name": "user", "password": "{{Password}}"}""");
        await etcd.PostAsync("auth/role/add", """{"name": "keys"}""");
        await etcd.PostAsync("auth/role/grant", """{"name": "keys", "perm": {"permType": 2, "key": "AA==", "range_end": "AA=="}}""");
        await etcd.PostAsync("auth/user/grant", """{"user": "user", "role": "keys"}""");
        await etcd.PostAsync("auth/user/grant", """{"user": "root", "role": "root"}""");
        await etcd.PostAsync("auth/enable", "{}");
    }

    private sealed class LineLogger(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            LogLevel level, EventId id, TState state, Exception? cause,
            Func<TState, Exception?, string> formatter) => lines.Enqueue(formatter(state, cause));

        public void Dispose()
        {
        }
    }
}
