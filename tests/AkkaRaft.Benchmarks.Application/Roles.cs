using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Persistence;
using AkkaRaft.Sharding;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Benchmarks.Application;

internal enum Role
{
    /// <summary>A node as in the README. It has no callers.</summary>
    Node,
    SelectionCaller,
    ClientCaller,
    StoreCaller,

    // A node of these kinds has its callers in its own process.
    Host,
    TablesHost,
    RegionHost,
    PluginHost,
}

/// <summary>Starts a process in its role, and returns its features once they can be used.</summary>
internal static class Roles
{
    public const string SystemName = "app";

    private const int RegionGroups = 30;

    public static async Task<Dictionary<string, Feature>> StartAsync(Role role, Config config, string[] contacts)
    {
        var leader = contacts[0];
        switch (role)
        {
            case Role.Node:
                await Raft.WhenStarted(Raft.Start(ActorSystem.Create(SystemName, Raft.CreateSetup(config)), () => new PlainRegistry()));
                return [];
            case Role.SelectionCaller:
                var sender = CreateSystem(config.WithFallback(Raft.ClientConfig));
                using (var probe = RaftClient.Create(sender, contacts))
                {
                    await AwaitLeaderAsync(probe, leader);
                }

                return RegistryFeatures.Of(sender.ActorSelection($"{leader}/user/raft"));
            case Role.ClientCaller:
                return await FeaturesOfAsync(RaftClient.Create(CreateSystem(config.WithFallback(Raft.ClientConfig)), contacts), leader);
            case Role.StoreCaller:
                var store = KeyValueClient.Create(CreateSystem(config.WithFallback(KeyValueConfiguration.ClientConfig)), contacts);
                await store.RaftClient.WhenReadyAsync();
                return new StoreFeatures(store, leader).All();
            default:
                return await StartHostAsync(role, config, leader);
        }
    }

    private static ActorSystem CreateSystem(Config config) => ActorSystem.Create("client", Raft.CreateSetup(config));

    private static async Task<Dictionary<string, Feature>> StartHostAsync(Role role, Config config, string leader)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka(SystemName, akka => Configure(akka.AddHocon(config, HoconAddMode.Prepend), role, config, leader));
        if (role is Role.Host or Role.TablesHost)
        {
            builder.Services.AddRaftClient();
        }

        var host = builder.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        switch (role)
        {
            case Role.RegionHost:
                await RaftRegion.Get(system).WhenReadyAsync();
                return RegistryFeatures.Of(RaftRegion.Get(system));
            case Role.PluginHost:
                await AwaitLeaderAsync(RaftPersistence.Get(system).Client, leader);
                return new PluginFeatures(system).All();
            default:
                return await FeaturesOfAsync(host.Services.GetRequiredService<RaftClient>(), leader);
        }
    }

    private static void Configure(AkkaConfigurationBuilder akka, Role role, Config config, string leader)
    {
        var directory = config.GetString("benchmark.directory");
        switch (role)
        {
            case Role.RegionHost:
                var extractor = HashCodeMessageExtractor.Create(RegionGroups, _ => null);
                akka.WithClustering(new ClusterOptions { SeedNodes = [leader] });
                akka.WithRaftRegion<PlainRegistry>("registry", extractor, region => region.UseSqlite(directory));
                break;
            case Role.PluginHost:
                akka.WithRaftPersistence(raft => raft.UseSqlite(directory));
                break;
            case Role.TablesHost:
                akka.WithRaft<TableRegistry>(raft => raft.UseStateOnDisk().UseSqlite(directory));
                break;
            default:
                akka.WithRaft<PlainRegistry>(raft => raft.UseSqlite(directory));
                break;
        }
    }

    private static async Task<Dictionary<string, Feature>> FeaturesOfAsync(RaftClient client, string leader)
    {
        await AwaitLeaderAsync(client, leader);
        return RegistryFeatures.Of(client, leader);
    }

    /// <summary>Waits until the node with the highest priority has taken over.</summary>
    private static async Task AwaitLeaderAsync(RaftClient client, string leader)
    {
        await client.WhenReadyAsync();
        while ((await client.StatusAsync(leader)).Role != Core.RaftRole.Leader)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }
    }
}
