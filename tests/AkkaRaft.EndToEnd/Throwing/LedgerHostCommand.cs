using System.CommandLine;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>The hidden command that runs one of three hosts of a ledger, with its callers, in the current folder.</summary>
internal static class LedgerHostCommand
{
    public const string Name = "ledger-host";

    private const string SystemName = "ledger";
    private const int Groups = 6;

    /// <summary>The timeouts let a dozen hosts share two cores. The cluster's settings are those of <c>RegionProcesses</c>.</summary>
    private const string Hocon =
        """
        akka-raft.election-timeout-min = 1s
        akka-raft.election-timeout-max = 2s
        akka-raft.client.timeout = 20s
        akka.cluster.downing-provider-class = ""
        akka.coordinated-shutdown.phases.cluster-exiting.timeout = 2s
        """;

    public static Command Create()
    {
        var node = new Argument<int>("NODE") { Description = "0, 1 or 2." };
        var port = new Argument<int>("PORT") { Description = "The first of the three ports." };
        var subject = new Argument<Subject>("SUBJECT");
        var state = new Argument<StateKind>("STATE");
        var build = new Argument<int>("BUILD") { Description = "The number of the build." };
        var fixes = new Argument<int>("FIXES") { Description = "How many bugs the build has fixed." };
        var command = new Command(Name) { node, port, subject, state, build, fixes };
        command.Hidden = true;
        command.SetAction(parsed => RunAsync(
            parsed.GetValue(node),
            parsed.GetValue(port),
            new Variant(parsed.GetValue(subject), parsed.GetValue(state)),
            new Build(parsed.GetValue(build), parsed.GetValue(fixes))));
        return command;
    }

    private static async Task RunAsync(int node, int firstPort, Variant variant, Build build)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole(console => console.SingleLine = true);
        builder.Services.AddSingleton(build);
        if (variant.Subject == Subject.Group)
        {
            AddGroup(builder.Services, node, firstPort, variant.State);
        }
        else
        {
            AddRegion(builder.Services, node, firstPort, variant.State);
        }

        using var host = builder.Build();
        await host.StartAsync();
        using var work = ActivatorUtilities.CreateInstance<HostWork>(host.Services, node);
        work.Start();
        await host.WaitForShutdownAsync();
    }

    private static void AddGroup(IServiceCollection services, int node, int firstPort, StateKind state)
    {
        services.AddRaftClient();
        services.AddSingleton<ILedgerClient>(provider =>
            new GroupLedgerClient(provider.GetRequiredService<RaftClient>(), AddressOf(firstPort + node)));
        services.AddAkka(SystemName, akka => Configure(akka).WithRaft(provider => CreateLedger(provider, state), raft =>
        {
            raft.ServerId = $"node{node}";
            raft.AddMembers(Enumerable.Range(0, Variant.Hosts).Select(member => $"node{member}=127.0.0.1:{firstPort + member}"));
            raft.UseSqlite($"data/node{node}");
            raft.StartTimeout = LedgerHosts.Patience;
        }));
    }

    private static void AddRegion(IServiceCollection services, int node, int firstPort, StateKind state)
    {
        var extractor = HashCodeMessageExtractor.Create(Groups, _ => null);
        services.AddRaftRegion();
        services.AddSingleton<ILedgerClient, RegionLedgerClient>();
        services.AddAkka(SystemName, akka => Configure(akka)
            .WithRemoting("127.0.0.1", firstPort + node)
            .WithClustering(new ClusterOptions { SeedNodes = [.. Enumerable.Range(firstPort, Variant.Hosts).Select(AddressOf)] })
            .WithRaftRegion(SystemName, provider => CreateLedger(provider, state), extractor, region =>
            {
                region.UseSqlite($"data/node{node}");

                // Leaderships must move back to a restarted node before the next fault.
                region.BalanceLeadersAfter = TimeSpan.FromSeconds(2);
            }));
    }

    private static AkkaConfigurationBuilder Configure(AkkaConfigurationBuilder akka) => akka
        .AddHocon(Hocon, HoconAddMode.Prepend)
        .ConfigureLoggers(loggers => loggers.ClearLoggers())
        .WithRaftLogging();

    private static IStateMachine CreateLedger(IServiceProvider provider, StateKind state) =>
        provider.GetRequiredService<Build>().CreateLedger(state);

    private static string AddressOf(int port) => $"akka.tcp://{SystemName}@127.0.0.1:{port}";
}
