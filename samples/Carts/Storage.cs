using Akka.Hosting;
using Akka.Persistence.Sql;
using AkkaRaft;
using AkkaRaft.Persistence;

namespace Carts;

/// <summary>All that differs between the two ways to store events.</summary>
internal static class Storage
{
    /// <summary>The settings of the SQL plugin. The import reads them too.</summary>
    public const string Sql =
        $$"""
        akka.persistence.journal.sql {
          {{Database}}
          event-adapters.sales = "Carts.SalesTagger, Carts"
          event-adapter-bindings { "Carts.ItemAdded, Carts" = sales }
        }
        akka.persistence.snapshot-store.sql { {{Database}} }
        akka.persistence.query.journal.sql { {{Database}} }
        """;

    private const string Database = "provider-name = \"SQLite.MS\", connection-string = \"Data Source=data/carts/events.db\"";

    /// <summary>Returns the id of the read journal.</summary>
    public static string UseSql(AkkaConfigurationBuilder akka)
    {
        Directory.CreateDirectory("data/carts");
        akka.AddHocon(Sql, HoconAddMode.Prepend)
            .AddHocon($"akka.persistence.journal.plugin = {SqlPersistence.JournalConfigPath}", HoconAddMode.Prepend)
            .AddHocon($"akka.persistence.snapshot-store.plugin = {SqlPersistence.SnapshotStoreConfigPath}", HoconAddMode.Prepend)
            .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append);
        return SqlPersistence.QueryConfigPath;
    }

    /// <summary>Returns the id of the read journal.</summary>
    public static string UseRaft(AkkaConfigurationBuilder akka, int node, int[] ports)
    {
        akka.WithRaftPersistence(
            raft =>
            {
                raft.ServerId = $"node{node}";
                raft.AddMembers(ports.Select((port, member) => $"node{member}=127.0.0.1:{port}")).UseFileJournal($"data/carts/node{node}");
            },
            journal => journal.AddWriteEventAdapter<SalesTagger>("sales", [typeof(ItemAdded)]));
        return RaftReadJournal.Identifier;
    }
}
