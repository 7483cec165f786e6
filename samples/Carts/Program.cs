// Ordinary persistent actors under Akka.Cluster.Sharding, and a projection. A run starts three nodes, adds four items, and stops.
//   dotnet run -- sql       stores the events in SQLite, with Akka.Persistence.Sql
//   dotnet run -- import    copies them to the three nodes
//   dotnet run -- raft      continues without the database
//   dotnet run -- node0     runs one of those nodes until an empty line. Start node1 and node2 too, type a name, and kill any of them
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence.Import;
using Carts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

if (args is not [("sql" or "import" or "raft" or "node0" or "node1" or "node2") and var mode, .. var options])
{
    Console.Error.WriteLine("Pass sql, import, raft, node0, node1 or node2.");
    return 2;
}

int[] ports = [.. Enumerable.Range(options is ["--port", var first] ? int.Parse(first) : 6311, 3)];
int[] nodes = mode.StartsWith("node", StringComparison.Ordinal) ? [int.Parse(mode[^1..])] : [0, 1, 2];
IHost[] hosts = [.. nodes.Select(BuildNode)];
await Task.WhenAll(hosts.Select(host => host.StartAsync()));
try
{
    var services = hosts[0].Services;
    await (mode switch
    {
        "import" => ImportAsync(services),
        "sql" or "raft" => ShopAsync(services),
        _ => ServeAsync(services),
    });
}
finally
{
    // One after the other, the last node would take over all carts, and have no majority to store their events.
    await Task.WhenAll(hosts.Select(host => host.StopAsync()));
}

return 0;

IHost BuildNode(int node)
{
    var builder = Host.CreateApplicationBuilder();
    builder.Logging.SetMinimumLevel(LogLevel.Error);
    builder.Services.AddAkka("shop", akka =>
    {
        akka.WithRaftLogging().WithRemoting("127.0.0.1", ports[node]);
        var readJournal = mode == "sql" ? Storage.UseSql(akka) : Storage.UseRaft(akka, node, ports);
        if (mode == "import")
        {
            // No actor may run before the import has finished.
            akka.AddHocon(Storage.Sql, HoconAddMode.Prepend);
            return;
        }

        // Each node is a seed, so that any can rejoin. With MinimumNumberOfMembers, a new coordinator would wait for the dead node.
        akka.WithClustering(new ClusterOptions { SeedNodes = [.. ports.Select(port => $"akka.tcp://shop@127.0.0.1:{port}")] })
            .WithShardRegion<Cart>(
                "carts",
                owner => Props.Create(() => new Cart(owner)),
                HashCodeMessageExtractor.Create(maxNumberOfShards: 10, entityIdExtractor: _ => null),
                new ShardOptions
                {
                    StateStoreMode = StateStoreMode.DData,
                    RememberEntities = true,
                    RememberEntitiesStore = RememberEntitiesStore.Eventsourced,
                })
            .WithSingleton<Sales>(
                "sales", (system, _, _) => Props.Create(() => new Sales(system.ReadJournalFor<IEventsByTagQuery>(readJournal))));
    });
    return builder.Build();
}

static async Task ImportAsync(IServiceProvider services)
{
    var system = services.GetRequiredService<ActorSystem>();
    var result = await SqlImport.RunAsync(system, progress => Console.WriteLine(progress));
    Console.WriteLine(result);
}

static async Task ShopAsync(IServiceProvider services)
{
    var actors = services.GetRequiredService<ActorRegistry>();
    var timeout = TimeSpan.FromMinutes(1);
    var items = 0;
    foreach (var owner in (string[])["ann", "bob"])
    {
        await actors.Get<Cart>().Ask<int>(new ShardingEnvelope(owner, new AddItem("tea")), timeout);
        items += await actors.Get<Cart>().Ask<int>(new ShardingEnvelope(owner, new AddItem("milk")), timeout);
    }

    // The projection follows a moment later.
    int sold;
    while ((sold = await actors.Get<Sales>().Ask<int>(new GetSales(), timeout)) < items)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(100));
    }

    Console.WriteLine($"The carts have {items} items, and the projection has counted {sold}.");
}

static async Task ServeAsync(IServiceProvider services)
{
    var actors = services.GetRequiredService<ActorRegistry>();
    var stopping = Task.Delay(Timeout.Infinite, services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
    var timeout = TimeSpan.FromSeconds(5);

    // The split-brain resolver counts only members that are Up. If another node dies while this one joins, both survivors stop.
    var up = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    Cluster.Get(services.GetRequiredService<ActorSystem>()).RegisterOnMemberUp(up.SetResult);
    await Task.WhenAny(up.Task, stopping);

    Console.WriteLine("Type a name to add an item to that cart.");
    while (await Task.WhenAny(Task.Run(Console.ReadLine), stopping) is Task<string?> { Result: { Length: > 0 } owner })
    {
        try
        {
            var items = await actors.Get<Cart>().Ask<int>(new ShardingEnvelope(owner, new AddItem("tea")), timeout);
            var sold = await actors.Get<Sales>().Ask<int>(new GetSales(), timeout);
            Console.WriteLine($"{owner}: {items} items. The projection has counted {sold} in all carts so far.");
        }
        catch (AskTimeoutException)
        {
            Console.WriteLine($"{owner}: no answer, but the item may be added. A dead node's actors move once the cluster has downed it.");
        }
    }
}
