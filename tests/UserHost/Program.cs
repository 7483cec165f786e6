// An application with the library's defaults, for PackagesTests and load.sh. Arguments: SERVER MEMBERS [fail].
using Akka.Hosting;
using AkkaRaft;
using AkkaRaft.Coordination;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var host = Host.CreateApplicationBuilder();
host.Services.AddAkka("shop", akka => akka.WithRaftLogging().WithRaftLease().WithRaft<KeyValueStore>(raft =>
{
    raft.ServerId = args[0];
    raft.AddMembers(args[1]).UseSqlite($"data/{args[0]}");
}));
host.Services.AddRaftClient().AddHostedService(services => new Worker(services.GetRequiredService<RaftClient>(), args is [_, _, "fail"]));
await host.Build().RunAsync();

internal sealed class Worker(RaftClient raft, bool fails) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        await raft.WhenReadyAsync(stop);
        Console.WriteLine(fails ? throw new InvalidOperationException("The worker failed.") : "The cluster is ready.");
    }
}

// This must compile, although the journal's package brings a second Select with System.Linq.Async.
internal static class Positions
{
    public static IAsyncEnumerable<long> Of(RaftClient raft) => raft.SubscribeAsync<object>().Select(published => published.Position);
}

// The analyzer in the package must warn about this.
internal sealed class LastSeen() : StateMachine<DateTime, string, string>(DateTime.UnixEpoch)
{
    public override (DateTime, object?) Apply(DateTime state, string command) => (DateTime.UtcNow, null);

    public override object? Query(DateTime state, string query) => state;
}
