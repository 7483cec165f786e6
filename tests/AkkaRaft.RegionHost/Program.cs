using System.Text.Json;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.RegionHost;

/// <summary>Runs a host until it gets SIGTERM or its input ends. The log goes to standard error.</summary>
internal static class Program
{
    private static async Task Main(string[] args)
    {
        var output = TextWriter.Synchronized(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
        Console.SetOut(Console.Error);
        var settings = JsonSerializer.Deserialize<HostSettings>(args[0])!;
        var host = Hosts.Build(settings);
        await host.StartAsync();
        var orders = new OrderRunner(host.Services.GetRequiredService<ActorSystem>(), settings);

        // Reading blocks, so it must not take a thread of the pool.
        new Thread(() => ReadOrders(orders, output)) { IsBackground = true }.Start();
        await host.WaitForShutdownAsync();
    }

    private static void ReadOrders(OrderRunner orders, TextWriter output)
    {
        while (Console.ReadLine() is { } line)
        {
            var order = JsonSerializer.Deserialize<Order>(line)!;
            _ = Task.Run(async () => output.WriteLine(JsonSerializer.Serialize(await orders.RunAsync(order))));
        }

        // The parent has died.
        Environment.Exit(1);
    }
}
