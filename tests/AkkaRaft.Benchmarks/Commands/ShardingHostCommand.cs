using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Benchmarks.Sharding;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>
/// The hidden command that runs one host of <c>sharding</c>. It prints a line when it has started. If it then reads the victim's process
/// id, it measures a round and prints it as JSON. It ends when its standard input does.
/// </summary>
internal static class ShardingHostCommand
{
    public const string Name = "sharding-host";

    public static Command Create()
    {
        var port = new Option<int>("--port") { Required = true };
        var ports = new Option<int[]>("--ports") { Required = true, AllowMultipleArgumentsPerToken = true };
        var victim = new Option<int>("--victim") { Description = "The port of the host that will be killed.", Required = true };
        var folder = new Option<string>("--folder") { Required = true };
        var command = new Command(Name, "Runs a host with a Raft server and a shard region.") { port, ports, victim, folder };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) => RunAsync(
            parsed.GetValue(port), parsed.GetRequiredValue(ports), parsed.GetValue(victim), parsed.GetRequiredValue(folder), cancellation));
        return command;
    }

    private static async Task RunAsync(int port, int[] ports, int victimPort, string folder, CancellationToken cancellation)
    {
        // Keep the host's log out of the messages to the parent.
        Console.SetOut(TextWriter.Null);
        await using var output = new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true };

        // The host is never stopped: the parent kills it, because leaving the Akka.Cluster would only add time.
        var host = ShardingHost.Build(port, ports, victimPort, folder);
        await host.StartAsync(cancellation);
        await output.WriteLineAsync("started");

        // Console.In would block a pool thread, which the host needs.
        while (await Task.Factory.StartNew(Console.ReadLine, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } id)
        {
            using var victim = Process.GetProcessById(int.Parse(id));
            var system = host.Services.GetRequiredService<ActorSystem>();
            var observer = new Observer(system, host.Services.GetRequiredService<RaftClient>(), victimPort);
            var round = await observer.MeasureAsync(victim, cancellation);
            await output.WriteLineAsync(JsonSerializer.Serialize(round));
        }
    }
}
