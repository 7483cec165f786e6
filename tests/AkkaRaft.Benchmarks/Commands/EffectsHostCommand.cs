using System.CommandLine;
using System.Text.Json;
using AkkaRaft.Benchmarks.Effects;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>
/// The hidden command that runs one cluster of <c>effects</c>. It answers each <see cref="EffectsOrder"/> with a line of JSON, and ends
/// when its standard input does.
/// </summary>
internal static class EffectsHostCommand
{
    public const string Name = "effects-host";

    public static Command Create()
    {
        var scenario = new Argument<Scenario>("SCENARIO");
        var timers = new Argument<int>("TIMERS");
        var folder = new Argument<string>("FOLDER");
        var command = new Command(Name, "Runs three hosts and their load.") { scenario, timers, folder };
        command.Hidden = true;
        command.SetAction((parsed, cancellation) =>
            RunAsync(parsed.GetValue(scenario), parsed.GetValue(timers), parsed.GetRequiredValue(folder), cancellation));
        return command;
    }

    private static async Task RunAsync(Scenario scenario, int timers, string folder, CancellationToken cancellation)
    {
        // Keep the hosts' log out of the messages to the parent.
        Console.SetOut(TextWriter.Null);
        await using var output = new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true };
        var cluster = await EffectsCluster.StartAsync(scenario, timers, folder, cancellation);
        while (await ReadLineAsync(cancellation) is { } line)
        {
            var order = JsonSerializer.Deserialize<EffectsOrder>(line)!;
            object result = order.Timers > 0
                ? await cluster.FireAsync(order.Timers, cancellation)
                : await cluster.WriteAsync(order.Clients, TimeSpan.FromSeconds(order.Seconds), cancellation);
            await output.WriteLineAsync(JsonSerializer.Serialize(result));
        }
    }

    /// <summary>Reading blocks its thread, which must not be one of the pool that the hosts need.</summary>
    private static Task<string?> ReadLineAsync(CancellationToken cancellation) =>
        Task.Factory.StartNew(Console.ReadLine, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
