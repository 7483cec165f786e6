using System.CommandLine;
using System.Reflection;
using System.Text.Json;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence;
using AkkaRaft.Sharding;
using AkkaRaft.Soak.Nodes;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AkkaRaft.Soak.Subjects;

/// <summary>The hidden command that runs one node: a user's ASP.NET Core host, set up as the guide says.</summary>
internal static class NodeHostCommand
{
    private const string Name = "node-host";

    public static Command Create()
    {
        var settings = new Argument<string>("SETTINGS") { Description = "The settings as JSON." };
        var command = new Command(Name) { settings };
        command.Hidden = true;
        command.SetAction(parsed => RunAsync(JsonSerializer.Deserialize<NodeSettings>(parsed.GetRequiredValue(settings))!));
        return command;
    }

    public static string[] CommandFor(NodeSettings node) =>
        ["dotnet", typeof(NodeHostCommand).Assembly.Location, Name, JsonSerializer.Serialize(node)];

    /// <summary>Adds what nodes and applications share: TLS, and logging through the host.</summary>
    public static void Secure(AkkaConfigurationBuilder akka, string certificates, string name)
    {
        akka.ConfigureLoggers(loggers => loggers.ClearLoggers());
        akka.WithRaftLogging();
        akka.WithRaftTls(
            Path.Combine(certificates, "ca.pem"),
            Path.Combine(certificates, $"{name}.pem"),
            Path.Combine(certificates, $"{name}.key"),
            clientCaFile: name == TestTls.App ? null : Path.Combine(certificates, "client-ca.pem"));
    }

    private static async Task<int> RunAsync(NodeSettings node)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.AddSimpleConsole(console => console.SingleLine = true);
        builder.Logging.AddFilter("Microsoft", Microsoft.Extensions.Logging.LogLevel.None);
        builder.Services.AddHealthChecks().AddRaft();
        builder.Services.AddAkka(NodeSettings.SystemName, akka => Configure(akka, node));
        var app = builder.Build();
        app.MapHealthChecks("/livez", ChecksWith("live"));
        app.MapHealthChecks("/readyz", ChecksWith("ready"));
        await app.RunAsync($"http://127.0.0.1:{node.Ports.Http}");
        return Environment.ExitCode;
    }

    private static HealthCheckOptions ChecksWith(string tag) => new()
    {
        Predicate = check => check.Tags.Contains(tag),
        ResponseWriter = (context, report) =>
            context.Response.WriteAsync($"{report.Status}: {string.Join(' ', report.Entries.Values.Select(entry => entry.Description))}"),
    };

    private static void Configure(AkkaConfigurationBuilder akka, NodeSettings node)
    {
        var hocon = ConfigurationFactory.ParseString(node.Hocon());
        akka.WithRemoting("127.0.0.1", node.Ports.Listening, "127.0.0.1", node.Ports.Public);
        akka.AddHocon(node.Options.UsesEventLoop ? hocon.WithEventLoop() : hocon, HoconAddMode.Prepend);
        Secure(akka, node.Certificates, node.Name);
        akka.WithActors((system, _) => system.EventStream.Subscribe(system.ActorOf<LeadershipPrinter>(), typeof(LeadershipGained)));
        switch (node.Options.Subject)
        {
            case SubjectKind.Group:
                akka.WithRaft(_ => Ledger.Create(node.Options, node.Build), raft => Configure(raft.UseStateOnDisk(), node));
                break;
            case SubjectKind.Region:
                AddRegion(akka, node);
                break;
            default:
                // The store has none of our code. A build is identified by the program's assembly, so this makes each release differ.
                Assembly.SetEntryAssembly(node.Build.Number % 2 == 0 ? typeof(NodeHostCommand).Assembly : typeof(TestTls).Assembly);
                akka.WithRaftPersistence(raft => Configure(raft, node));
                break;
        }
    }

    private static void Configure(RaftServerOptions raft, NodeSettings node)
    {
        raft.ServerId = node.Name;
        raft.AddMembers(node.Members.Select(member => $"{member.Key}=127.0.0.1:{member.Value}"));
        raft.Join = node.Join;
        raft.RestoreFrom = node.RestoreFrom;
        UseJournal(raft, node);
    }

    private static void AddRegion(AkkaConfigurationBuilder akka, NodeSettings node)
    {
        akka.WithClustering(new ClusterOptions { SeedNodes = [.. node.Members.Values.Select(NodeSettings.AddressOf)] });
        akka.WithRaftDowning();
        var extractor = RegionSubject.ExtractorFor(node.Options);
        akka.WithRaftRegion(RegionSubject.Name, _ => Ledger.Create(node.Options, node.Build), extractor, region =>
        {
            region.InitialNodes = node.Options.Nodes;
            region.Join = node.Join;
            region.RestoreFrom = node.RestoreFrom;

            // With the defaults, a run would spend most of its time waiting.
            region.BalanceLeadersAfter = TimeSpan.FromSeconds(2);
            region.ReplaceAfter = TimeSpan.FromSeconds(45);
            region.MaxMoves = 16;
            UseJournal(region, node);
        });
    }

    private static void UseJournal(IJournalOptions options, NodeSettings node)
    {
        if (node.Options.UsesFileJournal)
        {
            options.UseFileJournal(node.Directory);
        }
        else
        {
            options.UseSqlite(node.Directory);
        }
    }

    /// <summary>Prints each term that the host leads, in the form of the servers' own lines.</summary>
    private sealed class LeadershipPrinter : ReceiveActor
    {
        public LeadershipPrinter() => Receive<LeadershipGained>(gained =>
        {
            var group = gained.ClusterId.StartsWith($"{RegionSubject.Name}-", StringComparison.Ordinal) ? $"{gained.ClusterId}/" : "";
            Console.WriteLine($"{SoakNode.Leads} {group}{gained.Server} term {gained.Term}:");
        });
    }
}
