// Arguments: immutable|mutable|disk FOLDER NODE CERTIFICATES PORT1 PORT2 PORT3, where NODE is 1, 2 or 3.
// The variable HOCON can have further settings. The host ends with its standard input.
using System.Globalization;
using Akka.Hosting;
using AkkaRaft;
using AkkaRaft.Benchmarks.TypedHost;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var node = int.Parse(args[2], CultureInfo.InvariantCulture);
var certificates = args[3];
var addresses = args[4..].Select(port => $"127.0.0.1:{port}").ToList();

using var desk = new OrderDesk();

var builder = Host.CreateApplicationBuilder();
builder.Services.AddRaftClient().AddAkka("seats", akka =>
{
    akka.WithRaftLogging();
    if (builder.Configuration["HOCON"] is { Length: > 0 } hocon)
    {
        akka.AddHocon(hocon, HoconAddMode.Prepend);
    }

    akka.WithRaftTls($"{certificates}/ca.pem", $"{certificates}/node{node}.pem", $"{certificates}/node{node}.key");
    if (args[0] == "mutable")
    {
        akka.WithRaft<MutableSeats>(Configure);
    }
    else if (args[0] == "disk")
    {
        akka.WithRaft<TableSeats>(raft => Configure(raft.UseStateOnDisk()));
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
    OrderKind.Load => await callers.With(order.Guests).LoadAsync(order.Records, order.Callers, TimeSpan.FromSeconds(order.Seconds)),
    OrderKind.Replace => await callers.ReplaceAsync(order.Records, order.Callers, order.Commands),
    OrderKind.Count => new HostResult { Records = await client.QueryAsync(new CountSeats()) },
    OrderKind.Snapshot => await TakeSnapshotAsync(),
    OrderKind.SnapshotUnderLoad => await SnapshotUnderLoadAsync(order),
    _ => await StatusAsync(),
});
await host.StopAsync();

void Configure(RaftServerOptions raft)
{
    raft.ServerId = $"node{node}";
    raft.AddMembers(addresses.Select((address, place) => $"node{place + 1}={address}"));
    raft.UseSqlite(Path.Combine(args[1], raft.ServerId));
}

async Task<HostResult> TakeSnapshotAsync()
{
    await client.TakeSnapshotAsync($"akka.ssl.tcp://seats@{addresses[node - 1]}");
    return new HostResult();
}

async Task<HostResult> SnapshotUnderLoadAsync(HostOrder order)
{
    // Without a new entry, the last snapshot would do.
    await callers.FirstWriteAsync();
    var snapshot = TakeSnapshotAsync();
    var load = await callers.LoadUntilAsync(order.Records, order.Callers, snapshot);
    await snapshot;
    return load;
}

async Task<HostResult> StatusAsync()
{
    var status = await client.StatusAsync($"akka.ssl.tcp://seats@{addresses[node - 1]}");
    return new HostResult { IsLeader = status.Role == RaftRole.Leader, LastApplied = status.LastApplied.Value };
}
