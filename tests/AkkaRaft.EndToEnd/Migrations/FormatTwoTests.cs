using AkkaRaft.EndToEnd.Harness;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.Migrations.MigratingCluster;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>Processes of format 2 write snapshots and a tail of the log. All stop, and today's build continues on their data.</summary>
[Collection(FormerBuilds.Collection)]
[Trait("Lane", "nightly-migration")]
public sealed class FormatTwoTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_store_continues_on_SQLite()
    {
        await using var store = new MigratingStore(output);

        await AssertContinuesAsync(store);
    }

    [Fact]
    public async Task The_store_continues_on_the_file_journal_with_capitals_in_its_ids()
    {
        await using var store = new MigratingStore(output)
        {
            ShippedFile = "file-journal.conf",
            IdPrefix = "Node",
            Hocon = "akka.persistence.journal.file-journal.segment-size = 256KiB",
        };

        await AssertContinuesAsync(store);

        Assert.Equal(["Node1~fea82e10e894419f"], store.Find(0, "Node1*").Select(Path.GetFileName));
    }

    [FactWith(SystemPackage.PostgreSql)]
    public async Task The_store_continues_on_PostgreSQL()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var store = new MigratingStore(output)
        {
            ShippedFile = "postgres.conf",
            Hocon = $"akkaraft.postgres = \"{server.ConnectionString}\"",
        };
        foreach (var node in All)
        {
            await server.ExecuteAsync($"CREATE DATABASE akkaraft_{store.IdOf(node)}");
        }

        await AssertContinuesAsync(store);

        Assert.Empty(store.Find(0, "raft.db"));
    }

    [Fact]
    public async Task A_typed_host_continues_with_its_tables_on_disk()
    {
        await using var warehouse = new MigratingWarehouse(output);

        await AssertContinuesAsync(warehouse);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_region_continues(bool usesFileJournal)
    {
        await using var region = new MigratingRegion(output) { UsesFileJournal = usesFileJournal };

        await AssertContinuesAsync(region);
    }

    [Fact]
    public async Task Persistent_actors_continue_on_the_plugin()
    {
        await using var carts = new MigratingCarts(output);

        await AssertContinuesAsync(carts);
    }

    private static async Task AssertContinuesAsync(MigratingCluster cluster)
    {
        await cluster.StartAsync(await FormerBuilds.OfFormatTwoAsync(), All);
        foreach (var node in All)
        {
            await cluster.WriteAsync();
            await cluster.TakeSnapshotAsync(node);
        }

        await cluster.WriteAsync();
        await cluster.AssertContentsAsync();
        var identities = await cluster.IdentitiesAsync();
        await cluster.StopAsync(0);
        cluster.Kill(1, 2);
        Assert.All(All, node => Assert.Equal(2, cluster.FormatOf(node)));
        Assert.All(All, node => Assert.NotEmpty(cluster.Find(node, "*.snapshot")));

        await cluster.StartAsync(build: null, All);
        await cluster.AssertContentsAsync();
        await cluster.WriteAsync();

        // The next start reads the migrated data again, with new entries after it. One node has a new snapshot by then.
        await cluster.TakeSnapshotAsync(1);
        cluster.Kill(All);
        await cluster.StartAsync(build: null, All);
        await cluster.AssertContentsAsync();
        await cluster.WriteAsync();

        Assert.Equal(identities, await cluster.IdentitiesAsync());
        Assert.All(All, node => Assert.InRange(cluster.FormatOf(node), 3, int.MaxValue));
        cluster.Kill(All);
        cluster.AssertNothingWasRepaired();
    }
}
