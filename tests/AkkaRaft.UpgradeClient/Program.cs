using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.RegionHost;
using AkkaRaft.Sharding;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.UpgradeClient;

/// <summary>
/// Increments counters until its input ends, and prints each value as <c>KEY VALUE</c>. Nobody else writes to them, so it knows each
/// result in advance. Any other result, and any failed call, ends the process. Arguments: <c>store|bank|region PREFIX KEYS CONTACT...</c>
/// </summary>
internal static class Program
{
    /// <summary>No call may fail because the machine is busy.</summary>
    private const string Hocon = "akka-raft.client.timeout = 60s";

    /// <summary>Leaves CPU time for nodes that are starting.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(500);

    private static async Task Main(string[] args)
    {
        var output = TextWriter.Synchronized(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
        Console.SetOut(Console.Error);
        var kind = args[0];
        var keys = Enumerable.Range(0, int.Parse(args[2])).Select(number => $"{args[1]}-{number}");
        var contacts = args[3..];

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("client", akka => Configure(akka, kind, contacts));
        using var host = builder.Build();
        await host.StartAsync();
        var counters = Counters.Of(kind, host.Services.GetRequiredService<ActorSystem>(), contacts);

        // Reading blocks, so it must not take a thread of the pool.
        var inputEnded = Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
        await foreach (var counting in Task.WhenEach(keys.Select(key => CountAsync(counters, key, output, inputEnded))))
        {
            await counting;
        }

        await host.StopAsync();
    }

    private static void Configure(AkkaConfigurationBuilder akka, string kind, string[] contacts)
    {
        akka.AddHocon(Hocon, HoconAddMode.Prepend).WithRemoting("127.0.0.1", port: 0);
        if (kind == "region")
        {
            var extractor = HashCodeMessageExtractor.Create(Counters.RegionGroups, _ => null);
            akka.WithRaftRegionProxy<Counter>("counters", extractor, proxy => Array.ForEach(contacts, proxy.ContactPoints.Add));
        }
        else
        {
            akka.AddHocon(kind == "store" ? KeyValueConfiguration.ClientConfig : Raft.ClientConfig, HoconAddMode.Append);
        }
    }

    private static async Task CountAsync(Counters counters, string key, TextWriter output, Task inputEnded)
    {
        var value = await counters.ReadAsync(key);
        output.WriteLine($"{key} {value}");
        using var pace = new PeriodicTimer(Pace);
        while (!inputEnded.IsCompleted && await pace.WaitForNextTickAsync())
        {
            var next = value + 1;
            Expect(next, await counters.IncrementAsync(key, value), $"An increment of {key}");
            output.WriteLine($"{key} {next}");
            Expect(next, await counters.ReadAsync(key), $"A read of {key}");
            value = next;
        }
    }

    private static void Expect(long expected, long actual, string call)
    {
        if (actual != expected)
        {
            throw new InvalidOperationException($"{call} returned {actual} instead of {expected}.");
        }
    }
}
