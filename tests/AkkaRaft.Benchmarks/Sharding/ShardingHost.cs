using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using AkkaRaft.Hosting;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Benchmarks.Sharding;

/// <summary>Builds a host with a Raft server and a shard region. Akka.Cluster and Sharding keep their default settings.</summary>
internal static class ShardingHost
{
    public const string EntityType = "probe";

    private const string SystemName = "sharding";
    private const int Shards = 100;

    public static string AddressOf(int port) => $"akka.tcp://{SystemName}@127.0.0.1:{port}";

    /// <param name="port">This host's port.</param>
    /// <param name="ports">The ports of all hosts. The first is the only seed node, so it becomes the oldest member.</param>
    /// <param name="victim">The port of the host that should become the Raft leader.</param>
    /// <param name="folder">The folder for the journals of all hosts.</param>
    public static IHost Build(int port, IReadOnlyList<int> ports, int victim, string folder)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddRaftClient();
        builder.Services.AddAkka(SystemName, akka =>
        {
            akka.WithActorRefProvider(ProviderSelection.Cluster.Instance);
            akka.AddHocon($"akka.cluster.seed-nodes = [\"{AddressOf(ports[0])}\"]", HoconAddMode.Prepend);
            akka.AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append);
            akka.WithRaft<Counter>(raft =>
            {
                raft.ServerId = $"n{port}";
                raft.Priority = port == victim ? 1 : 0;
                raft.AddMembers(ports.Select(member => $"n{member}=127.0.0.1:{member}"));
                raft.UseSqlite(Path.Combine(folder, $"{port}"));
            });
            akka.WithActors((system, _) => StartRegion(system));
        });
        return builder.Build();
    }

    private static void StartRegion(ActorSystem system)
    {
        // Every message is a ShardingEnvelope, which the region unwraps itself.
        var extractor = HashCodeMessageExtractor.Create(Shards, _ => null);
        ClusterSharding.Get(system).Start(EntityType, Props.Create<PortEntity>(), ClusterShardingSettings.Create(system), extractor);
    }
}
