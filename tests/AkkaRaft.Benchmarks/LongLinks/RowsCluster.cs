using System.CommandLine;
using Akka.Hosting;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Hosting;
using AkkaRaft.Node.Connection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Benchmarks.LongLinks;

/// <summary>A user's hosts with TLS and state on disk, in place of the program's nodes.</summary>
internal sealed class RowsCluster(SystemUnderTest system, ClusterSettings settings) : AkkaRaftCluster(system, settings)
{
    private const string HostCommand = "rows-host";

    /// <summary>The hidden command that runs one host until its input ends.</summary>
    public static Command CreateHostCommand()
    {
        var node = new Argument<string>("node");
        var folder = new Argument<string>("folder");
        var members = new Argument<string[]>("members");
        var command = new Command(HostCommand, "Runs a host with a table on disk.") { node, folder, members };
        command.Hidden = true;
        command.SetAction((parsed, _) =>
            RunHostAsync(parsed.GetRequiredValue(node), new(parsed.GetRequiredValue(folder)), parsed.GetRequiredValue(members)));
        return command;
    }

    public override async Task<IStoreClient> ConnectAsync() => new Client(await StartAsync(Certificates.Client, Certificates!, akka => akka
        .AddHocon("akka.actor.provider = remote, akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }", HoconAddMode.Prepend)
        .WithRaftClient(client =>
        {
            Contacts.ToList().ForEach(client.ContactPoints.Add);
            client.Timeout = StoreClient.Timeout;
        })));

    protected override (string Program, IReadOnlyList<string> Arguments) CommandOf(int node)
    {
        var members = Contacts.Select((contact, index) => $"node{index + 1}={ContactPoint.ShortName(contact)}");
        return ("dotnet", [typeof(RowsCluster).Assembly.Location, HostCommand, $"node{node + 1}", Certificates!.Folder, .. members]);
    }

    private static async Task RunHostAsync(string node, Certificates tls, string[] members)
    {
        using var host = await StartAsync(node, tls, akka => akka
            .AddHocon("akka-raft.snapshot-entries = 1000", HoconAddMode.Prepend)
            .WithRaft<Rows>(raft =>
            {
                raft.ServerId = node;
                raft.AddMembers(members).UseStateOnDisk().UseSqlite(Path.Combine(tls.Folder, node));
            }));
        await Task.Factory.StartNew(Console.In.ReadToEnd, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static async Task<IHost> StartAsync(string name, Certificates tls, Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRaftClient().AddAkka(ContactPoint.SystemName, akka =>
            configure(akka.WithRaftLogging().WithRaftTls(tls.Ca, tls.CertificateOf(name), tls.KeyOf(name), clientCaFile: tls.ClientCa)));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Client(IHost host) : IStoreClient
    {
        private readonly RaftClient _raft = host.Services.GetRequiredService<RaftClient>();

        public Task<long> SetAsync(string key, byte[] value, CancellationToken cancellation) =>
            _raft.ProposeAsync(new PutRow(key, value), cancellation);

        public async Task<StoredValue?> GetAsync(string key, CancellationToken cancellation) =>
            await _raft.QueryAsync(new GetRow(key), cancellationToken: cancellation) is { } row ? new(row.Value, row.Revision) : null;

        public async ValueTask DisposeAsync()
        {
            await host.StopAsync();
            host.Dispose();
        }
    }
}
