using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Sql;
using Akka.Remote.Hosting;
using AkkaRaft.Sharding;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.RegionHost;

/// <summary>Builds a host with a region, or with Sharding. Akka.Cluster keeps its defaults unless the settings have HOCON.</summary>
public static class Hosts
{
    public const string SystemName = "counters";
    public const string RegionName = "counters";
    public const string Loopback = "127.0.0.1";

    public static string AddressOf(int port, string system = SystemName, string host = Loopback) => $"akka.tcp://{system}@{host}:{port}";

    internal static IHost Build(HostSettings settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var extractor = HashCodeMessageExtractor.Create(settings.Groups, _ => null);
        string[] seeds =
            [.. settings.Seeds.Select((port, i) => AddressOf(port, settings.SystemName, settings.SeedHosts?[i] ?? settings.Host))];
        builder.Services.AddAkka(settings.SystemName, akka =>
        {
            akka.AddHocon(ConfigurationFactory.ParseString(settings.Hocon), HoconAddMode.Prepend)
                .WithRemoting(settings.Host, settings.Port);
            if (settings.IsProxy)
            {
                akka.WithRaftRegionProxy<Counter>(RegionName, extractor, proxy => Array.ForEach(seeds, proxy.ContactPoints.Add));
                return;
            }

            akka.WithClustering(new ClusterOptions { SeedNodes = seeds });
            if (settings.UsesSharding)
            {
                AddSharding(akka, settings, extractor);
            }
            else if (settings.UsesAccounts)
            {
                akka.WithRaftRegion<Account>(RegionName, extractor, region => Configure(region, settings));
            }
            else
            {
                akka.WithRaftRegion<Counter>(RegionName, extractor, region => Configure(region, settings));
            }
        });
        return builder.Build();
    }

    private static void Configure(RaftRegionOptions region, HostSettings settings)
    {
        var directory = Path.Combine(settings.Folder, $"{settings.Port}");
        if (settings.UsesFileJournal)
        {
            region.UseFileJournal(directory);
        }
        else
        {
            region.UseSqlite(directory);
        }

        var options = new ConfigurationBuilder().AddInMemoryCollection(settings.RegionOptions).Build();
        options.Bind(region);
        region.BalanceLeadersAfter = options.GetValue(nameof(region.BalanceLeadersAfter), region.BalanceLeadersAfter);
    }

    /// <summary>The file is in WAL mode and syncs each commit, like the region's journal.</summary>
    private static void AddSharding(AkkaConfigurationBuilder akka, HostSettings settings, IMessageExtractor extractor)
    {
        var connectionString = $"Data Source={Path.Combine(settings.Folder, "shared.db")}";
        using (var connection = new SqliteConnection(connectionString))
        {
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText = "PRAGMA journal_mode=WAL";
            command.ExecuteNonQuery();
        }

        akka.AddHocon(RaftJournal.SqlSettings("SQLite.MS", connectionString, createsTables: true), HoconAddMode.Prepend)
            .AddHocon(RaftJournal.SqlDefaults.WithFallback(SqlPersistence.DefaultConfiguration), HoconAddMode.Append)
            .AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append)
            .WithActors((system, _) => ClusterSharding.Get(system).Start(
                RegionName, Props.Create<PersistentCounter>(), ClusterShardingSettings.Create(system), extractor));
    }
}
