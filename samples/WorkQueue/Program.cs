// Two workers take jobs from a replicated queue. Then one stalls: a timer returns its job to the queue, the other worker does it, and the
// late result is refused. The cluster has one member, so that `dotnet run` shows it all; samples/Bank has three.
using Akka.Hosting;
using AkkaRaft;
using AkkaRaft.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddRaftClient().AddAkka("queue", akka => akka.WithRaftLogging().WithRaft<WorkQueue>(raft =>
{
    raft.ServerId = "node1";
    raft.AddMembers($"node1=127.0.0.1:{builder.Configuration.GetValue("port", 6311)}").UseSqlite("data/node1");
}));
using var host = builder.Build();
await host.StartAsync();
var queue = host.Services.GetRequiredService<RaftClient>();
await queue.WhenReadyAsync();

foreach (var job in new[] { "resize cat.png", "send invoice 17", "index the wiki", "water the plants" })
{
    await queue.ProposeAsync(new Enqueue(job));
}

await Task.WhenAll(WorkAsync("ann"), WorkAsync("bob"));

var position = await queue.LastEventPositionAsync();
await queue.ProposeAsync(new Enqueue("write the report"));
var stalled = await queue.ProposeAsync(new Take(For: TimeSpan.FromSeconds(1)));
Console.WriteLine($"ann stalls at: {stalled!.Job}");
await foreach (var returned in queue.SubscribeAsync<JobReturned>(after: position))
{
    Console.WriteLine($"back in the queue: {returned.Event.Job}");
    break;
}

await WorkAsync("bob");
await FinishAsync("ann", stalled);
Console.WriteLine($"unfinished jobs: {await queue.QueryAsync(new Unfinished())}");
await host.StopAsync();

async Task WorkAsync(string worker)
{
    while (await queue.ProposeAsync(new Take(For: TimeSpan.FromMinutes(1))) is { } claim)
    {
        await FinishAsync(worker, claim);
    }
}

async Task FinishAsync(string worker, Claim claim)
{
    var isInTime = await queue.ProposeAsync(new Finish(claim.Token));
    Console.WriteLine(isInTime ? $"{worker}: {claim.Job}" : $"{worker} is too late for: {claim.Job}");
}
