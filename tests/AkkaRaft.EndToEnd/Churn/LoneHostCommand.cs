using System.CommandLine;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd.Churn;

/// <summary>The kinds of node. They differ in their transport, or in what they keep for a client.</summary>
public enum Deployment
{
    Program,
    Host,
    HostWithTls,
    Plain,
    Region,
}

/// <summary>The hidden command that runs a <see cref="Bulletin"/> on one node with default settings, in the working directory.</summary>
internal static class LoneHostCommand
{
    public const string Name = "lone-host";
    public const string SystemName = "app";
    public const string Region = "bulletins";

    public static readonly HashCodeMessageExtractor Extractor = HashCodeMessageExtractor.Create(4, _ => null);

    public static Command Create()
    {
        var kind = new Argument<Deployment>("KIND") { Description = "Any but Program." };
        var port = new Argument<int>("PORT") { Description = "The port of Akka.Remote." };
        var certificates = new Argument<string>("CERTIFICATES") { Description = "The folder with the certificates." };
        var command = new Command(Name) { kind, port, certificates };
        command.Hidden = true;
        command.SetAction(parsed => parsed.GetValue(kind) == Deployment.Plain
            ? RunPlainAsync(parsed.GetValue(port))
            : RunHostAsync(parsed.GetValue(kind), parsed.GetValue(port), parsed.GetRequiredValue(certificates)));
        return command;
    }

    private static async Task RunPlainAsync(int port)
    {
        var config = ConfigurationFactory.ParseString(
            $$"""
            akka { actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} } }
            akka-raft { server-id = node1, data-directory = data, members { node1 = "127.0.0.1:{{port}}" } }
            akka.persistence.journal.plugin = akka.persistence.journal.file-journal
            """);
        using var system = ActorSystem.Create(SystemName, Raft.CreateSetup(config));
        await Raft.WhenStopped(Raft.Start(system, () => new Bulletin()));
    }

    private static Task RunHostAsync(Deployment kind, int port, string certificates)
    {
        string FileOf(string name) => Path.Combine(certificates, name);

        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka(SystemName, akka =>
        {
            akka.WithRaftLogging().WithRemoting("127.0.0.1", port);
            if (kind == Deployment.Region)
            {
                akka.WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://{SystemName}@127.0.0.1:{port}"] })
                    .WithRaftRegion<Bulletin>(Region, Extractor, region =>
                    {
                        region.SingleNode = true;
                        region.UseSqlite("data");
                    });
                return;
            }

            if (kind == Deployment.HostWithTls)
            {
                akka.WithRaftTls(FileOf("ca.pem"), FileOf("node1.pem"), FileOf("node1.key"), clientCaFile: FileOf("client-ca.pem"));
            }

            akka.WithRaft<Bulletin>(raft =>
            {
                raft.ServerId = "node1";
                raft.AddMembers($"node1=127.0.0.1:{port}").UseSqlite("data");
            });
        });
        return builder.Build().RunAsync();
    }
}
