using System.CommandLine;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.RegionHost;
using AkkaRaft.Sharding;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>The hidden command that runs an ASP.NET Core host with TLS and the recommended downing, in the current folder.</summary>
internal static class WebHostCommand
{
    public const string Name = "web-host";

    /// <summary>The nodes 1 to 3 run a region, and this one does not.</summary>
    public const int FrontEnd = 4;

    private const string Role = "data";

    public static Command Create()
    {
        var node = new Argument<int>("NODE") { Description = "1 to 4." };
        var port = new Argument<int>("PORT") { Description = "The first of eight ports." };
        var certificates = new Argument<string>("CERTIFICATES") { Description = "The folder with the certificates." };
        var join = new Option<bool>("--join") { Description = "Join the region with an empty directory." };
        var command = new Command(Name) { node, port, certificates, join };
        command.Hidden = true;
        command.SetAction(async parsed =>
        {
            await RunAsync(parsed.GetValue(node), parsed.GetValue(port), parsed.GetRequiredValue(certificates), parsed.GetValue(join));
            return Environment.ExitCode;
        });
        return command;
    }

    public static string UrlOf(int node, int firstPort) => $"http://127.0.0.1:{firstPort + FrontEnd + node - 1}";

    private static async Task RunAsync(int node, int firstPort, string certificates, bool join)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddHealthChecks().AddRaft();
        builder.Services.AddAkka("web", akka => Configure(akka, node, firstPort, certificates, join));
        var app = builder.Build();
        app.MapGet("/members", (Akka.Actor.ActorSystem system) =>
            Cluster.Get(system).State.Members.Count(member => member.Status == Akka.Cluster.MemberStatus.Up));
        app.MapGet("/health", async (HealthCheckService checks) =>
        {
            var report = await checks.CheckHealthAsync();
            return $"{report.Status}: {string.Join("; ", report.Entries.Values.Select(entry => entry.Description))}";
        });
        await app.RunAsync(UrlOf(node, firstPort));
    }

    private static void Configure(AkkaConfigurationBuilder akka, int node, int firstPort, string certificates, bool join)
    {
        var own = Path.Combine(certificates, node == FrontEnd ? "client" : $"node{node}");
        string[] seeds = [.. Enumerable.Range(firstPort, 3).Select(port => $"akka.ssl.tcp://web@127.0.0.1:{port}")];
        akka.AddHocon("akka.cluster.split-brain-resolver.stable-after = 10s", HoconAddMode.Prepend)
            .WithRaftLogging()
            .WithRemoting("127.0.0.1", firstPort + node - 1)
            .WithRaftTls(Path.Combine(certificates, "ca.pem"), $"{own}.pem", $"{own}.key")
            .WithClustering(new ClusterOptions { SeedNodes = seeds, Roles = [node == FrontEnd ? "web" : Role] })
            .WithRaftDowning(Role);
        if (node != FrontEnd)
        {
            var extractor = HashCodeMessageExtractor.Create(4, _ => null);
            akka.WithRaftRegion<Counter>("counters", extractor, region =>
            {
                region.UseSqlite($"node{node}");
                region.Role = Role;
                region.Join = join;
            });
        }
    }
}
