using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using AkkaRaft.Persistence.Import;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Import;

/// <summary>Imports from MySQL, through both drivers. Its default collation ignores case and accents.</summary>
[Trait("Lane", "nightly-persistence")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class MySqlImportTests(MySqlServer server) : IClassFixture<MySqlServer>, IAsyncLifetime
#pragma warning restore CA1001
{
    private const string Connector = "MySql.8.0.MySqlConnector";
    private const string Oracle = "MySql.8.0.MySql.Data";
    private const string Csv = "akka.persistence.journal.sql.tag-write-mode = Csv, akka.persistence.query.journal.sql.tag-read-mode = Csv";
    private const string WithMetadata = "akka.persistence.journal.sql.delete-compatibility-mode = on";

    /// <summary>This one also ignores trailing spaces, like the collations of SQL Server.</summary>
    private const string Padding = "utf8mb4_general_ci";

    private const string Default = "utf8mb4_0900_ai_ci";

    private readonly TestHosts _hosts = new();
    private string _database = "";

    public async Task InitializeAsync() => _database = await server.CreateDatabaseAsync();

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    /// <summary>The import looks for a column of tags, a table of tags and a table of metadata. Each setting lacks two of them.</summary>
    [MySqlTheory]
    [InlineData(Connector, "")]
    [InlineData(Connector, Csv)]
    [InlineData(Oracle, "")]
    [InlineData(Oracle, Csv)]
    public async Task Actors_and_projections_continue_where_they_were(string driver, string hocon)
    {
        var old = await StartOldAsync(driver, hocon);
        var ann = await Writer.WithAsync(old, "Ann", [.. Enumerable.Range(1, 250).Select(number => new Labeled($"{number}", ["Paid"]))]);
        await ann.SaveAsync("state");
        await ann.PersistAsync("last");
        await ann.DeleteAsync(10);
        await Writer.WithAsync(old, @"Anne O'Neil\é", new Labeled("other", ["Paid twice"]));
        var system = await StartStoreAsync(driver, hocon);

        Assert.Equal(new ImportResult(PersistenceIds: 2, Events: 242, Snapshots: 1), await SqlImport.RunAsync(system));

        ann = await Writer.StartAsync(system, "Ann");
        Assert.Equal("state", ann.Offered?.Snapshot);
        Assert.Equal(["last"], ann.Replayed);
        Assert.Equal(252, await ann.PersistAsync("new"));
        Assert.Equal(240, (await TaggedAsync(system, "Paid")).Count);
    }

    [MySqlTheory]
    [InlineData(Connector, Default, "ann")]
    [InlineData(Connector, Default, "Ánn")]
    [InlineData(Connector, Padding, "Ann ")]
    [InlineData(Oracle, Default, "ann")]
    public async Task An_account_with_two_spellings_is_refused_until_it_has_one(string driver, string collation, string other)
    {
        await ExecuteAsync($"ALTER DATABASE COLLATE {collation}");
        var old = await StartOldAsync(driver);
        await Writer.WithAsync(old, "Ann", 100);
        await Writer.WithAsync(old, other, -30);
        await Writer.WithAsync(old, "Ann", 5);
        Assert.Equal([100, -30, 5], await Writer.RecoverAsync(old, "Ann"));
        var system = await StartStoreAsync(driver);

        Assert.Contains($"takes the persistence ids 'Ann' and '{other}' for one", await RefusalAsync(system));

        await ExecuteAsync("UPDATE journal SET persistence_id = 'Ann' WHERE persistence_id = 'Ann'");
        await SqlImport.RunAsync(system);
        Assert.Equal([100, -30, 5], await Writer.RecoverAsync(system, "Ann"));
    }

    [MySqlTheory]
    [InlineData(Connector, "snapshot")]
    [InlineData(Oracle, "snapshot")]
    [InlineData(Connector, "journal_metadata")]
    public async Task Another_spelling_in_another_table_is_found_among_many_ids(string driver, string table)
    {
        var old = await StartOldAsync(driver, WithMetadata);
        var others = Enumerable.Range(0, Spellings.NamesPerQuery).Select(number => $"('{number}', 1)");
        var zoe = await Writer.WithAsync(old, "Zoe", 100, 5);
        await zoe.SaveAsync(105);
        await zoe.DeleteAsync(1);
        await ExecuteAsync($"INSERT INTO journal_metadata (persistence_id, sequence_number) VALUES {string.Join(',', others)}");
        await ExecuteAsync($"UPDATE {table} SET persistence_id = 'zoe' WHERE persistence_id = 'Zoe'");
        var system = await StartStoreAsync(driver, WithMetadata);

        Assert.Contains("takes the persistence ids 'Zoe' and 'zoe' for one", await RefusalAsync(system));

        await ExecuteAsync($"UPDATE {table} SET persistence_id = 'Zoe' WHERE persistence_id = 'Zoe'");
        Assert.Equal(Spellings.NamesPerQuery + 1, (await SqlImport.RunAsync(system)).PersistenceIds);
    }

    [MySqlTheory]
    [InlineData(Connector, "", "paid", "UPDATE tags SET tag = 'Paid' WHERE tag = 'Paid'")]
    [InlineData(Oracle, "", "Páid", "UPDATE tags SET tag = 'Paid' WHERE tag = 'Paid'")]
    [InlineData(Connector, Csv, "Páid", "UPDATE journal SET tags = replace(tags, ';Páid;', ';Paid;')")]
    [InlineData(Oracle, Csv, "paid", "UPDATE journal SET tags = replace(tags, ';paid;', ';Paid;')")]
    public async Task A_tag_with_two_spellings_is_refused_until_it_has_one(string driver, string hocon, string other, string repair)
    {
        var old = await StartOldAsync(driver, hocon);
        await Writer.WithAsync(old, "Ann", new Labeled("one", ["Paid"]), new Labeled("two", [other]));
        var queries = old.ReadJournalFor<ICurrentEventsByTagQuery>(SqlPersistence.QueryConfigPath);
        Assert.Equal(["one", "two"], await queries.CurrentEventsByTag("Paid", Offset.NoOffset()).EventsAsync(old));
        var system = await StartStoreAsync(driver, hocon);

        Assert.Contains($"takes the tags 'Paid' and '{other}' for one", await RefusalAsync(system));

        await ExecuteAsync(repair);
        await SqlImport.RunAsync(system);
        Assert.Equal(["one", "two"], await TaggedAsync(system, "Paid"));
    }

    [MySqlTheory]
    [InlineData(Connector, "")]
    [InlineData(Oracle, Csv)]
    public async Task With_a_binary_collation_two_spellings_are_two_names(string driver, string hocon)
    {
        await ExecuteAsync("ALTER DATABASE COLLATE utf8mb4_bin");
        var old = await StartOldAsync(driver, hocon);
        await (await Writer.WithAsync(old, "Ann", new Labeled("one", ["Paid"]))).SaveAsync("state");
        await Writer.WithAsync(old, "ann", new Labeled("two", ["paid"]));
        var system = await StartStoreAsync(driver, hocon);

        Assert.Equal(new ImportResult(PersistenceIds: 2, Events: 2, Snapshots: 1), await SqlImport.RunAsync(system));

        Assert.Equal(["two"], await Writer.RecoverAsync(system, "ann"));
        Assert.Equal(["one"], await TaggedAsync(system, "Paid"));
    }

    private static async Task<string> RefusalAsync(ActorSystem system) =>
        (await Assert.ThrowsAsync<InvalidDataException>(() => SqlImport.RunAsync(system))).Message;

    private static async Task<List<object>> TaggedAsync(ActorSystem system, string tag) =>
        [.. await system.Queries().CurrentEventsByTag(tag, Offset.NoOffset()).EventsAsync(system)];

    private async Task<ActorSystem> StartOldAsync(string driver, string hocon = "") =>
        (await _hosts.StartAsync(1, akka => akka.WithSql($"{Stores.SqlSettings(driver, _database)}\n{hocon}"))).System;

    private async Task<ActorSystem> StartStoreAsync(string driver, string hocon = "")
    {
        await _hosts.StopAsync(1);
        return (await _hosts.StartAsync(0, akka => akka.WithOwnStore(_hosts, $"{Stores.SqlSettings(driver, _database)}\n{hocon}"))).System;
    }

    private Task ExecuteAsync(string statement) => MySqlServer.ExecuteAsync(_database, statement);
}
