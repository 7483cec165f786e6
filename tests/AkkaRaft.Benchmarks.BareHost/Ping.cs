using System.Runtime;
using Akka.Actor;
using AkkaRaft.Remote;

namespace AkkaRaft.Benchmarks.BareHost;

/// <summary>The least that a command line client on Akka.Remote does: it starts an actor system and waits for one reply.</summary>
internal static class Ping
{
    public static async Task RunAsync(string path)
    {
        // `akkaraft get` uses a startup profile and the event loop too.
        ProfileOptimization.SetProfileRoot(AppContext.BaseDirectory);
        ProfileOptimization.StartProfile("ping.profile");
        await AskAsync(path);
    }

    private static async Task AskAsync(string path)
    {
        var system = ActorSystem.Create("ping", Node.RemotingOn(port: "0").WithEventLoop());
        await system.ActorSelection(path).ResolveOne(TimeSpan.FromSeconds(10));
        Console.WriteLine("answered");
    }
}
