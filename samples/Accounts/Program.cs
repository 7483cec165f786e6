// A region of accounts on three hosts. Start each in its own terminal:    dotnet run -- --node 1    (and --node 2, --node 3)
// Kill any one of them, and the others go on. Start --node 4, and a quarter of the replicas moves there.
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var host = Host.CreateApplicationBuilder(args);
var node = host.Configuration.GetValue("node", 1);
var firstPort = host.Configuration.GetValue("port", 6211);
string[] seeds = [.. Enumerable.Range(firstPort, 3).Select(port => $"akka.tcp://bank@127.0.0.1:{port}")];
var extractor = HashCodeMessageExtractor.Create(maxNumberOfShards: 64, entityIdExtractor: _ => null);
host.Services.AddAkka("bank", akka => akka
    .WithRaftLogging()
    .WithRemoting("127.0.0.1", firstPort + node - 1)
    .WithClustering(new ClusterOptions { SeedNodes = seeds })
    .WithRaftDowning()
    .WithRaftRegion<Account>("accounts", extractor, region =>
    {
        region.UseSqlite($"data/accounts/node{node}");

        // The command line can set any option, such as --region:ReplaceAfter 00:01:00.
        host.Configuration.Bind("region", region);
    }));
host.Services.AddRaftRegion().AddHostedService<Customer>();
await host.Build().RunAsync();

internal sealed class Customer(RaftRegion accounts, ILogger<Customer> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        await accounts.WhenReadyAsync(stop);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stop))
        {
            var name = Random.Shared.GetItems(["ann", "bob", "cy", "dee"], 1)[0];
            try
            {
                var balance = await accounts.ProposeAsync(name, new Deposit(5m), stop);
                log.LogInformation("{Name} has {Balance}, in group {Group}.", name, balance, accounts.GroupOf(name));
            }
            catch (RaftRequestException failure)
            {
                log.LogWarning("{Failure}", failure.Message);
            }
        }
    }
}
