// Arguments: immutable|mutable FOLDER NODE PORT1 PORT2 PORT3, where NODE is 1, 2 or 3. The host ends when its standard input does.
using System.Globalization;
using Akka.Hosting;
using AkkaRaft;
using AkkaRaft.Benchmarks.TypedHost;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var node = int.Parse(args[2], CultureInfo.InvariantCulture);
var addresses = args[3..].Select(port => $"127.0.0.1:{port}").ToList();

using var desk = new OrderDesk();

var builder = Host.CreateApplicationBuilder();
builder.Services.AddRaftClient().AddAkka("seats", akka =>
{
#if EVENT_LOOP
    akka.AddHocon(AkkaRaft.Remote.EventLoopRemoting.WithEventLoop(Akka.Configuration.Config.Empty), HoconAddMode.Prepend);
#endif
    akka.WithRaftLogging();
    if (args[0] == "mutable")
    {
        akka.WithRaft<MutableSeats>(Configure);
    }
    else
    {
        akka.WithRaft<ImmutableSeats>(Configure);
    }
});
using var host = builder.Build();
await host.StartAsync();

var client = host.Services.GetRequiredService<RaftClient>();
var callers = new Callers(reserve => client.ProposeAsync(reserve));
await desk.ServeAsync(async order => order.Kind switch
{
    OrderKind.FirstWrite => await callers.FirstWriteAsync(),
    OrderKind.Fill => await callers.FillAsync(order.Records, order.Callers),
    OrderKind.Load => await callers.LoadAsync(order.Records, order.Callers, TimeSpan.FromSeconds(order.Seconds)),
    OrderKind.Count => new HostResult { Records = await client.QueryAsync(new CountSeats()) },
    _ => new HostResult { IsLeader = await IsLeaderAsync() },
});
await host.StopAsync();

void Configure(RaftServerOptions raft)
{
    raft.ServerId = $"node{node}";
    raft.AddMembers(addresses.Select((address, place) => $"node{place + 1}={address}"));
    raft.UseSqlite(Path.Combine(args[1], raft.ServerId));
}

async Task<bool> IsLeaderAsync()
{
    var status = await client.StatusAsync($"akka.tcp://seats@{addresses[node - 1]}");
    return status.Role == RaftRole.Leader;
}
