using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Benchmarks.TypedHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Benchmarks.BareHost;

/// <summary>
/// One of three hosts. The first is always the leader. The state is saved once, after it has been filled. A restart reads that file and
/// replays nothing, so it loses commands.
/// </summary>
internal static class Node
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    public static Config RemotingOn(string port) => $$"""
        akka {
          loglevel = OFF
          actor.provider = remote
          remote.retry-gate-closed-for = 50ms
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
        }
        """;

    public static async Task RunAsync(string[] arguments)
    {
        var folder = arguments[1];
        var node = arguments[2];
        var ports = arguments[3..];
        var stateFile = Path.Combine(folder, "seats.json");

        using var desk = new OrderDesk();
        var restoring = Task.Factory.StartNew(
            () => new Replica(Restore(stateFile), Path.Combine(folder, $"journal{node}")),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        var port = ports[int.Parse(node, CultureInfo.InvariantCulture) - 1];
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddAkka("seats", akka => akka.AddHocon(RemotingOn(port), HoconAddMode.Prepend));
        using var host = builder.Build();
        await host.StartAsync();

        var system = host.Services.GetRequiredService<ActorSystem>();
        using var replica = await restoring;
        if (node == "1")
        {
            var followers = await Task.WhenAll(ports[1..].Select(other => FindFollowerAsync(system, other)));
            var leader = system.ActorOf(Props.Create(() => new Leader(replica, followers)));
            await LeadAsync(desk, leader, replica, stateFile);
        }
        else
        {
            system.ActorOf(Props.Create(() => new Follower(replica)), "follower");
            await desk.ServeAsync(_ => Task.FromResult(new HostResult()));
        }

        await host.StopAsync();
    }

    private static Task LeadAsync(OrderDesk desk, IActorRef leader, Replica replica, string stateFile)
    {
        var callers = new Callers(ProposeAsync);
        return desk.ServeAsync(async order => order.Kind switch
        {
            OrderKind.FirstWrite => await callers.FirstWriteAsync(),
            OrderKind.Fill => await FillAsync(order),
            OrderKind.Load => await callers.LoadAsync(order.Records, order.Callers, TimeSpan.FromSeconds(order.Seconds)),
            OrderKind.Count => new HostResult { Records = replica.Seats.Count },
            _ => new HostResult { IsLeader = true },
        });

        Task ProposeAsync(Reserve reserve)
        {
            var proposal = new Proposal(JsonSerializer.SerializeToUtf8Bytes<SeatCommand>(reserve));
            leader.Tell(proposal);
            return proposal.Applied.Task;
        }

        async Task<HostResult> FillAsync(HostOrder order)
        {
            var result = await callers.FillAsync(order.Records, order.Callers);
            await using var file = File.Create(stateFile);
            await JsonSerializer.SerializeAsync(file, replica.Seats);
            return result;
        }
    }

    private static ImmutableDictionary<int, Seat> Restore(string stateFile)
    {
        if (!File.Exists(stateFile))
        {
            return [];
        }

        using var file = File.OpenRead(stateFile);
        return JsonSerializer.Deserialize<ImmutableDictionary<int, Seat>>(file)!;
    }

    private static async Task<IActorRef> FindFollowerAsync(ActorSystem system, string port)
    {
        var follower = system.ActorSelection($"akka.tcp://seats@127.0.0.1:{port}/user/follower");
        while (true)
        {
            try
            {
                return await follower.ResolveOne(10 * RetryInterval);
            }
            catch (ActorNotFoundException)
            {
                // The follower is still starting. If it has failed, the benchmark never gets its first write.
                await Task.Delay(RetryInterval);
            }
        }
    }
}
