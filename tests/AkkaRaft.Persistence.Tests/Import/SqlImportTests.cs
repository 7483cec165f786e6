using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using AkkaRaft.Persistence.Import;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Persistence.Tests.Import;

/// <summary>Imports of databases that Akka.Persistence.Sql has written.</summary>
[Trait("Lane", "nightly-persistence")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class SqlImportTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const string Csv = "akka.persistence.journal.sql.tag-write-mode = Csv, akka.persistence.query.journal.sql.tag-read-mode = Csv";

    private const string Legacy =
        $"""
        {Csv}
        akka.persistence.journal.sql.table-mapping = sqlite, akka.persistence.journal.sql.delete-compatibility-mode = on
        akka.persistence.snapshot-store.sql.table-mapping = sqlite, akka.persistence.query.journal.sql.table-mapping = sqlite
        """;

    private readonly TestHosts _hosts = new();

    private string Database => _hosts.PathOf("events.db");

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    [Theory]
    [InlineData("", "")]
    [InlineData(Legacy, Legacy)]
    [InlineData(Csv, "")]
    public async Task Actors_and_projections_continue_where_they_were(string written, string imported)
    {
        var old = (await _hosts.StartAsync(1, akka => akka.WithSqlite(Database, written))).System;
        var ann = await Writer.WithAsync(old, "ann", [.. Enumerable.Range(1, 450).Select(number => new Labeled($"{number}", ["t", "u"]))]);
        await ann.SaveAsync("older");
        await Assert.ThrowsAsync<RejectedException>(() => ann.PersistAsync(new Note("unwritable")));
        await ann.PersistAsync(new Labeled("before the snapshot", ["t"]));
        await ann.SaveAsync(new byte[600_000]);
        await ann.PersistAsync(new Note("last"));
        await ann.DeleteAsync(10);
        await (await Writer.WithAsync(old, "all deleted", Events.Numbered(3))).DeleteAsync(3);
        await (await Writer.StartAsync(old, "only a snapshot")).SaveAsync("state");
        var sql = old.ReadJournalFor<ICurrentEventsByTagQuery>(SqlPersistence.QueryConfigPath);
        var before = await sql.CurrentEventsByTag("t", Offset.NoOffset()).ToListAsync(old);
        await _hosts.StopAsync(1);

        // The plugin's default reader creates an empty table for tags, also in a journal that has them in a column.
        await ExecuteAsync("CREATE TABLE IF NOT EXISTS tags (ordering_id INTEGER, tag TEXT, sequence_nr INTEGER, persistence_id TEXT)");
        var system = await StartStoreAsync(imported);
        List<ImportProgress> progress = [];
        var result = await SqlImport.RunAsync(system, progress.Add);

        Assert.Equal(new ImportResult(PersistenceIds: 2, Events: 442, Snapshots: 3), result);
        Assert.All(Enum.GetValues<ImportStage>(), stage => Assert.Contains(new ImportProgress(stage, 445, 445), progress));
        var after = await system.Queries().CurrentEventsByTag("t", Offset.NoOffset()).ToListAsync(system);
        Assert.Equal(441, after.Count);
        Assert.Equal(before.Select(Describe), after.Select(Describe));

        ann = await Writer.StartAsync(system, "ann");
        Assert.Equal(new byte[600_000], ann.Offered?.Snapshot);
        Assert.Equal([new Note("last")], ann.Replayed);
        Assert.Equal(454, await ann.PersistAsync(new Labeled("new", ["t"])));
        Assert.Equal(["new"], await system.Queries().CurrentEventsByTag("t", before[^1].Offset).EventsAsync(system));
        Assert.Equal(4, await (await Writer.StartAsync(system, "all deleted")).PersistAsync("four"));
        Assert.Equal("state", (await Writer.StartAsync(system, "only a snapshot")).Offered?.Snapshot);

        static string Describe(EventEnvelope envelope) => $"{envelope} {string.Join(',', envelope.Tags.Order())}";
    }

    [Fact]
    public async Task A_number_in_the_metadata_table_and_an_offset_of_removed_rows_are_not_used_again()
    {
        await FillAsync("akka.persistence.journal.sql.delete-compatibility-mode = on", async ann => await ann.DeleteAsync(3));
        await ExecuteAsync("DELETE FROM journal");
        var system = await StartStoreAsync();

        await SqlImport.RunAsync(system);

        Assert.Equal(4, await (await Writer.StartAsync(system, "ann")).PersistAsync("four"));
        Assert.Equal(["four"], await system.Queries().CurrentAllEvents(Offset.Sequence(3)).EventsAsync(system));
    }

    [Theory]
    [InlineData("message = zeroblob(3000000)", "the event 2 of 'ann' cannot be stored: it has 3000")]
    [InlineData("identifier = NULL", "The event 2 of 'ann' has no serializer id")]
    public async Task An_event_that_cannot_be_stored_is_found_before_anything_is_written(string change, string words)
    {
        await FillAsync();
        await ExecuteAsync($"UPDATE journal SET {change} WHERE sequence_number = 2");
        var system = await StartStoreAsync();

        Assert.Contains(words, (await Assert.ThrowsAsync<InvalidDataException>(() => SqlImport.RunAsync(system))).Message);

        await ExecuteAsync("DELETE FROM journal WHERE sequence_number = 2");
        Assert.Equal(2, (await SqlImport.RunAsync(system)).Events);
    }

    [Fact]
    public async Task Large_events_and_snapshots_after_small_ones_are_copied_in_several_pages()
    {
        await FillAsync(more: async ann =>
        {
            await ann.PersistEachAsync([.. Enumerable.Range(0, 12).Select(_ => new byte[1_000_000])]);
            for (var snapshots = 0; snapshots < 3; snapshots++)
            {
                await ann.PersistAsync("small");
                await ann.SaveAsync(new byte[ParallelBatches.BatchBytes / 2]);
            }
        });

        Assert.Equal(new ImportResult(PersistenceIds: 1, Events: 18, Snapshots: 3), await SqlImport.RunAsync(await StartStoreAsync()));
    }

    [Fact]
    public async Task No_further_snapshot_is_read_while_a_full_batch_is_copied()
    {
        var read = 0;
        var numbers = AsyncEnumerable.Range(1, 5).Select(number => read = number);
        var readAtWork = new int[5];

        await ParallelBatches.ForEachAsync(numbers, _ => ParallelBatches.BatchBytes / 2, new ParallelOptions(), (number, _) =>
        {
            readAtWork[number - 1] = read;
            return ValueTask.CompletedTask;
        });

        Assert.Equal([2, 2, 4, 4, 5], readAtWork);
    }

    [Fact]
    public async Task Two_events_with_one_number_are_found_before_anything_is_written()
    {
        await FillAsync();
        await ExecuteAsync("DROP INDEX journal_uq");
        await ExecuteAsync("UPDATE journal SET sequence_number = 2 WHERE ordering = 3");
        var system = await StartStoreAsync();

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => SqlImport.RunAsync(system));

        Assert.Contains("'ann' has several events with the number 2", refusal.Message);
        await ExecuteAsync("DELETE FROM journal WHERE ordering = 3");
        Assert.Equal(2, (await SqlImport.RunAsync(system)).Events);
    }

    [Fact]
    public async Task Tags_with_another_separator_are_refused_until_that_is_set()
    {
        const string commas = $"{Csv}, akka.persistence.journal.sql.tag-separator = \",\"";
        await FillAsync(commas, ann => ann.PersistAsync(new Labeled("four", ["t"])));
        var system = await StartStoreAsync(Csv);

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => SqlImport.RunAsync(system));

        Assert.Contains("The event 4 of 'ann' has the tags ',t,'", refusal.Message);
        await _hosts.StopAsync(0);
        system = await StartStoreAsync(commas);
        await SqlImport.RunAsync(system);
        Assert.Equal(["four"], await system.Queries().CurrentEventsByTag("t", Offset.NoOffset()).EventsAsync(system));
    }

    [Fact]
    public async Task Tags_with_mixed_separators_are_refused_until_the_rows_are_corrected()
    {
        await FillAsync(Csv, async ann =>
        {
            await ann.PersistAsync(new Labeled("four", ["t"]));
            await ann.PersistAsync(new Labeled("five", ["t"]));
        });
        await ExecuteAsync("UPDATE journal SET tags = ',t,' WHERE sequence_number = 5");
        var system = await StartStoreAsync(Csv);

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => SqlImport.RunAsync(system));

        Assert.Contains("The event 5 of 'ann' has the tags ',t,'", refusal.Message);
        await ExecuteAsync("UPDATE journal SET tags = ';t;' WHERE sequence_number = 5");
        await SqlImport.RunAsync(system);
        Assert.Equal(["four", "five"], await system.Queries().CurrentEventsByTag("t", Offset.NoOffset()).EventsAsync(system));
    }

    [Fact]
    public async Task Tags_that_differ_in_case_are_refused_in_a_column_where_SQLite_ignores_it()
    {
        await FillAsync(Csv, ann => ann.PersistAsync(new Labeled("four", ["paid"]), new Labeled("five", ["Paid"])));
        var system = await StartStoreAsync(Csv);

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => SqlImport.RunAsync(system));

        Assert.Contains("takes the tags 'Paid' and 'paid' for one", refusal.Message);
    }

    [Fact]
    public async Task Ids_and_tags_that_differ_in_case_stay_apart_where_SQLite_keeps_them_apart()
    {
        await FillAsync(more: ann => ann.PersistAsync(new Labeled("four", ["paid"]), new Labeled("five", ["Paid"])));
        await ExecuteAsync("UPDATE journal SET persistence_id = 'Ann' WHERE sequence_number = 1");

        Assert.Equal(new ImportResult(PersistenceIds: 2, Events: 5, Snapshots: 0), await SqlImport.RunAsync(await StartStoreAsync()));
    }

    [Theory]
    [InlineData(ImportStage.Copying, "UPDATE journal SET message = x'00' WHERE sequence_number = 2", "but the store has 1 ids, 3 events")]
    [InlineData(ImportStage.Verifying, "UPDATE journal SET deleted = 1 WHERE sequence_number = 1", "has changed during the import")]
    public async Task A_copy_that_differs_is_never_served(ImportStage stage, string change, string words)
    {
        await FillAsync();
        var system = await StartStoreAsync();

        var importing = SqlImport.RunAsync(system, progress =>
        {
            if (progress == new ImportProgress(stage, Done: 0, Total: 3))
            {
                ExecuteAsync(change).GetAwaiter().GetResult();
            }
        });

        Assert.Contains(words, (await Assert.ThrowsAsync<InvalidDataException>(() => importing)).Message);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Writer.StartAsync(system, "ann"));
        Assert.Contains("If it was interrupted, run it again", refusal.Message);
        Assert.Equal(1, (await SqlImport.RunAsync(system)).PersistenceIds);
    }

    [Fact]
    public async Task Snapshots_that_are_not_in_the_database_must_keep_their_store()
    {
        var folder = $"akka.persistence.snapshot-store.local.dir = {HoconText.Quote(_hosts.PathOf("local"))}";
        const string local = "akka.persistence.snapshot-store.plugin = akka.persistence.snapshot-store.local";
        var old = await _hosts.StartAsync(1, akka => akka.WithSqlite(Database, folder).AddHocon(local, HoconAddMode.Prepend));
        var ann = await Writer.WithAsync(old.System, "ann", Events.Numbered(3));
        await ann.SaveAsync("state");
        await ann.DeleteAsync(3);
        await _hosts.StopAsync(1);
        var system = await StartStoreAsync();

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => SqlImport.RunAsync(system, snapshotStoreId: null));

        Assert.Contains("Keep your snapshot store", refusal.Message);
        Assert.Contains("its SnapshotPluginId must keep that", refusal.Message);
        await _hosts.StopAsync(0);
        var host = await _hosts.StartAsync(
            0, akka => akka.WithOwnStore(_hosts, $"{Stores.SqlSettings(Database)}\n{folder}").AddHocon(local, HoconAddMode.Prepend));
        await SqlImport.RunAsync(host.System, snapshotStoreId: null);
        ann = await Writer.StartAsync(host.System, "ann");
        Assert.Equal("state", ann.Offered?.Snapshot);
        Assert.Equal(4, await ann.PersistAsync("four"));
    }

    [Fact]
    public async Task A_store_with_data_and_a_missing_setting_are_refused()
    {
        await FillAsync();
        var system = await StartStoreAsync();
        await Writer.WithAsync(system, "bob", "one");

        var full = await Assert.ThrowsAsync<InvalidOperationException>(() => SqlImport.RunAsync(system, snapshotStoreId: null));
        var unset = await Assert.ThrowsAsync<RaftConfigurationException>(() => SqlImport.RunAsync(system, journalId: "other"));

        Assert.Contains("an import needs an empty namespace", full.Message);
        Assert.Equal("other.connection-string", unset.Key);
        Assert.Equal(["one"], await Writer.RecoverAsync(system, "bob"));
    }

    [Fact]
    public async Task An_import_into_a_second_namespace_is_repeated_while_the_first_serves_its_actors()
    {
        await FillAsync(more: async ann =>
        {
            await ann.SaveAsync("state");
            await ann.PersistEachAsync([.. Enumerable.Repeat(new Labeled("later", ["t"]), 600)]);
        });
        var system = await StartStoreAsync(RaftPersistence.NamespaceHocon("audit"));
        var bystander = await Writer.WithAsync(system, "ann", "one");
        const string target = "akka.persistence.journal.audit-raft";
        await Assert.ThrowsAsync<IOException>(() => SqlImport.RunAsync(system, Interrupt, targetJournalId: target));
        await bystander.PersistAsync("two");
        await ExecuteAsync("DELETE FROM tags; DELETE FROM snapshot; DELETE FROM journal WHERE sequence_number > 3");

        await SqlImport.RunAsync(system, targetJournalId: target);

        var queries = system.ReadJournalFor<RaftReadJournal>("akka.persistence.query.journal.audit-raft");
        Assert.Empty(await queries.CurrentEventsByTag("t", Offset.NoOffset()).EventsAsync(system));
        Assert.Equal(Events.Numbered(3), (await Writer.StartAsync(system, "ann", "audit-raft")).Replayed);
        Assert.Equal(["one", "two"], await Writer.RecoverAsync(system, "ann"));

        static void Interrupt(ImportProgress progress)
        {
            if (progress.Stage == ImportStage.Verifying)
            {
                throw new IOException("The import is interrupted.");
            }
        }
    }

    [Fact]
    public async Task A_table_that_cannot_be_read_is_not_taken_for_a_missing_one()
    {
        await FillAsync();

        // This fails as a lock does, but only for one table, and without a wait.
        await ExecuteAsync("CREATE VIEW journal_metadata AS SELECT 'ann' AS persistence_id, abs(-9223372036854775808) AS sequence_number");
        var system = await StartStoreAsync();

        var failure = await Assert.ThrowsAsync<SqliteException>(() => SqlImport.RunAsync(system));

        Assert.Contains("overflow", failure.Message);
    }

    private async Task FillAsync(string hocon = "", Func<Writer, Task>? more = null)
    {
        var old = await _hosts.StartAsync(1, akka => akka.WithSqlite(Database, hocon));
        var ann = await Writer.WithAsync(old.System, "ann", Events.Numbered(3));
        await (more?.Invoke(ann) ?? Task.CompletedTask);
        await _hosts.StopAsync(1);
    }

    private async Task<ActorSystem> StartStoreAsync(string hocon = "") =>
        (await _hosts.StartAsync(0, akka => akka.WithOwnStore(_hosts, $"{Stores.SqlSettings(Database)}\n{hocon}"))).System;

    private async Task ExecuteAsync(string statement)
    {
        await using var connection = new SqliteConnection($"Data Source={Database};Pooling=false");
        await connection.OpenAsync();
        await using var command = new SqliteCommand(statement, connection);
        await command.ExecuteNonQueryAsync();
    }
}
