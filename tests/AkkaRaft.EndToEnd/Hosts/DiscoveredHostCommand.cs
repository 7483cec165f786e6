using System.CommandLine;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>The hidden command that runs an ASP.NET Core host with TLS, which finds its peers through Akka.Cluster.</summary>
internal static class DiscoveredHostCommand
{
    public const string Name = "discovered-host";

    public static Command Create()
    {
        var server = new Argument<string>("SERVER") { Description = "node1, node2 or node3." };
        var port = new Argument<int>("PORT") { Description = "The port of Akka.Remote. HTTP has the next one." };
        var certificates = new Argument<string>("CERTIFICATES") { Description = "The folder with the certificates." };
        var hocon = new Argument<string>("HOCON") { Description = "The seed nodes, and further settings." };
        var command = new Command(Name) { server, port, certificates, hocon };
        command.Hidden = true;
        command.SetAction(async parsed =>
        {
            var folder = parsed.GetRequiredValue(certificates);
            await RunAsync(parsed.GetRequiredValue(server), parsed.GetValue(port), folder, parsed.GetRequiredValue(hocon));
            return Environment.ExitCode;
        });
        return command;
    }

    public static string AddressAt(int port) => $"akka.ssl.tcp://web@127.0.0.1:{port}";

    public static string UrlAt(int port) => $"http://127.0.0.1:{port + 1}";

    private static async Task RunAsync(string server, int port, string certificates, string hocon)
    {
        string FileOf(string name) => Path.Combine(certificates, name);

        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddHealthChecks().AddRaft();
        builder.Services.AddRaftClient();
        builder.Services.AddAkka("web", akka => akka.AddHocon(hocon, HoconAddMode.Prepend)
            .WithRaftLogging()
            .WithRemoting("127.0.0.1", port)
            .WithRaftTls(FileOf("ca.pem"), FileOf($"{server}.pem"), FileOf($"{server}.key"), clientCaFile: FileOf("client-ca.pem"))
            .WithClustering(new ClusterOptions { Roles = ["raft"] })
            .WithRaft<GuestList>(raft =>
            {
                raft.ServerId = server;
                raft.Discovery = MemberDiscovery.Cluster;
                raft.AddMembers("node1", "node2", "node3").UseSqlite(server);
            }));
        var app = builder.Build();
        app.MapGet("/members", (ActorSystem system) =>
            Cluster.Get(system).State.Members.Count(member => member.Status == Akka.Cluster.MemberStatus.Up));
        app.MapGet("/logged-addresses", (ActorSystem system) =>
            system.ActorSelection("/user/raft/server").Ask<int>(new ReadCore(core => core.Configuration.Addresses.Count)));
        app.MapGet("/health", async (HealthCheckService checks) =>
        {
            var report = await checks.CheckHealthAsync();
            return string.Join("; ", report.Entries.Select(check => $"{check.Key} is {check.Value.Status}: {check.Value.Description}"));
        });
        app.MapGet("/write", async (RaftClient client) => $"written: {await client.ProposeAsync(new Invite($"{Guid.NewGuid()}"))}");
        await app.RunAsync(UrlAt(port));
    }
}
