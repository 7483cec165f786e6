using System.CommandLine;
using Akka.Hosting;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Overload;
using AkkaRaft.Hosting;
using AkkaRaft.Node.Connection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>The hidden command that runs one host of a <see cref="SleeperCluster"/> until its input ends.</summary>
internal static class OverloadHostCommand
{
    public const string Name = "overload-host";

    public static Command Create()
    {
        var node = new Argument<string>("node");
        var folder = new Argument<string>("folder");
        var ports = new Argument<int[]>("ports");
        var command = new Command(Name, "Runs a host whose state machine sleeps.") { node, folder, ports };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) =>
            RunAsync(parsed.GetRequiredValue(node), parsed.GetRequiredValue(folder), parsed.GetRequiredValue(ports), cancellation));
        return command;
    }

    private static async Task RunAsync(string node, string folder, int[] ports, CancellationToken cancellation)
    {
        var tls = new Certificates(folder);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka(ContactPoint.SystemName, akka => akka
            .WithRaftTls(tls.Ca, tls.CertificateOf(node), tls.KeyOf(node), clientCaFile: tls.ClientCa)
            .WithRaft<Sleeper>(raft =>
            {
                raft.ServerId = node;
                raft.AddMembers(ports.Select((port, index) => $"node{index + 1}={Certificates.Host}:{port}"));
                raft.UseSqlite(Path.Combine(folder, node));
            }));
        await builder.Build().StartAsync(cancellation);

        // Console.In would block a pool thread, which the host needs.
        await Task.Factory.StartNew(Console.In.ReadToEnd, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }
}
