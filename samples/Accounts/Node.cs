using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace Accounts;

/// <summary>A host with replicas. It runs the accounts, and the handler that links them.</summary>
internal static class Node
{
    public static async Task RunAsync(Bank bank, int node, string[] args)
    {
        var builder = Host.CreateApplicationBuilder(args);
        builder.Services.AddAkka("bank", akka => akka
            .WithRaftLogging()
            .WithRemoting("127.0.0.1", bank.FirstPort + node - 1)
            .WithClustering(new ClusterOptions { SeedNodes = bank.Seeds })
            .WithRaftDowning()
            .WithRaftEventHandler<MoneySent, TransferHandler>("transfers", Bank.Region)
            .WithRaftRegion<Account>(Bank.Region, Bank.Extractor, region =>
            {
                region.UseSqlite($"data/accounts/node{node}");

                // The command line can set any option, such as --region:ReplaceAfter 00:01:00.
                builder.Configuration.Bind("region", region);
            }));
        builder.Services.AddRaftRegion();

        var isChild = builder.Configuration.GetValue<bool>(ChildNodes.Option);
        await builder.Build().RunAsync(isChild ? ChildNodes.WhenParentEnds() : CancellationToken.None);
    }
}
