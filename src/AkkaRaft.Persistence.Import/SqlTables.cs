using System.Data.Common;
using System.Runtime.CompilerServices;
using Akka.Configuration;
using Akka.Persistence.Sql;
using Akka.Persistence.Sql.Config;
using Akka.Persistence.Sql.Db;
using Akka.Persistence.Sql.Journal.Types;
using Akka.Persistence.Sql.Snapshot;
using AkkaRaft.Persistence.Client;
using Google.Protobuf;
using LinqToDB;
using LinqToDB.Async;

namespace AkkaRaft.Persistence.Import;

/// <summary>A value that changes with almost any write to the database.</summary>
internal sealed record SqlExtent(long Events, long LastOrdering, long Snapshots);

/// <summary>
/// Reads the tables of Akka.Persistence.Sql, with the plugin's own mapping. Its queries would not do: they decode the events, and leave
/// out the ids whose events are all deleted.
/// </summary>
internal sealed class SqlTables
{
    private const int MaxPageRows = 200;

    /// <summary>A page ends with the event that reaches this size.</summary>
    private const int PageBytes = 4 << 20;

    private readonly Config _section;
    private readonly JournalConfig _journal;
    private readonly AkkaPersistenceDataConnectionFactory? _snapshots;
    private AkkaPersistenceDataConnectionFactory _events;
    private bool _hasTagTable;
    private bool _hasMetadata;

    /// <exception cref="RaftConfigurationException">A section has no connection string.</exception>
    public SqlTables(Config config, string journalId, string? snapshotStoreId)
    {
        _section = SectionOf(config, journalId).WithFallback(SqlPersistence.DefaultJournalConfiguration);
        _journal = new JournalConfig(_section);
        _events = ConnectionsWith(TagMode.TagTable);
        if (snapshotStoreId is not null)
        {
            var section = SectionOf(config, snapshotStoreId).WithFallback(SqlPersistence.DefaultSnapshotConfiguration);
            _snapshots = new AkkaPersistenceDataConnectionFactory(new SnapshotConfig(section));
        }
    }

    /// <summary>
    /// Finds out where the tags and the highest numbers are. The settings may have changed during the database's life, so this also looks
    /// in the places that they do not name. A place that they do name must exist.
    /// </summary>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        var mode = _journal.PluginConfig.TagMode;
        var withColumn = ConnectionsWith(TagMode.Both);
        if (mode != TagMode.TagTable || await CanReadAsync<JournalRow>(withColumn, cancellation).ConfigureAwait(false))
        {
            _events = withColumn;
        }

        _hasTagTable = mode != TagMode.Csv || await CanReadAsync<JournalTagRow>(_events, cancellation).ConfigureAwait(false);
        _hasMetadata = _journal.DaoConfig.SqlCommonCompatibilityMode
            || await CanReadAsync<JournalMetaData>(_events, cancellation).ConfigureAwait(false);
    }

    public async Task<SqlExtent> ExtentAsync(CancellationToken cancellation)
    {
        using var database = _events.GetConnection();
        var journal = database.GetTable<JournalRow>();
        var events = await journal.LongCountAsync(row => !row.Deleted, cancellation).ConfigureAwait(false);
        var last = await journal.MaxAsync(row => (long?)row.Ordering, cancellation).ConfigureAwait(false);
        using var other = _snapshots?.GetConnection();
        var counting = other switch
        {
            null => Task.FromResult(0L),
            { UseDateTime: true } => other.GetTable<DateTimeSnapshotRow>().LongCountAsync(cancellation),
            _ => other.GetTable<LongSnapshotRow>().LongCountAsync(cancellation),
        };
        return new SqlExtent(events, last ?? 0, await counting.ConfigureAwait(false));
    }

    /// <summary>Returns a number that two events of one id have, or null. Only a table without the unique index can have one.</summary>
    public async Task<Proto.EventKey?> DuplicateAsync(CancellationToken cancellation)
    {
        using var database = _events.GetConnection();
        return await database.GetTable<JournalRow>()
            .Where(row => !row.Deleted)
            .GroupBy(row => new { row.PersistenceId, row.SequenceNumber })
            .Where(rows => rows.Count() > 1)
            .Select(rows => KeyOf(rows.Key.PersistenceId, rows.Key.SequenceNumber))
            .FirstOrDefaultAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns two persistence ids that a table takes for one, or null.</summary>
    /// <param name="ids">The ids of all tables. An actor may have saved its snapshot under another spelling than its events.</param>
    /// <param name="cancellation">Cancels the search.</param>
    public async Task<Spellings?> MergedIdsAsync(IReadOnlyCollection<string> ids, CancellationToken cancellation)
    {
        using var database = _events.GetConnection();
        using var other = _snapshots?.GetConnection();
        IQueryable<string>?[] columns =
        [
            database.GetTable<JournalRow>().Select(row => row.PersistenceId),
            _hasMetadata ? database.GetTable<JournalMetaData>().Select(row => row.PersistenceId) : null,
            other is { UseDateTime: true } ? other.GetTable<DateTimeSnapshotRow>().Select(row => row.PersistenceId) : null,
            other is { UseDateTime: false } ? other.GetTable<LongSnapshotRow>().Select(row => row.PersistenceId) : null,
        ];
        foreach (var column in columns.OfType<IQueryable<string>>())
        {
            if (await Spellings.InColumnAsync(column, ids, cancellation).ConfigureAwait(false) is { } merged)
            {
                return merged;
            }
        }

        return null;
    }

    /// <summary>Returns two tags that the plugin's queries take for one, or null.</summary>
    public async Task<Spellings?> MergedTagsAsync(IReadOnlyCollection<string> tags, CancellationToken cancellation)
    {
        using var database = _events.GetConnection();
        var table = database.GetTable<JournalTagRow>().Select(row => row.TagValue);
        if (_hasTagTable && await Spellings.InColumnAsync(table, tags, cancellation).ConfigureAwait(false) is { } merged)
        {
            return merged;
        }

        // With a table of tags, no query looks at what an earlier setting has left in the column.
        var lists = database.GetTable<JournalRow>().Where(row => !row.Deleted && row.Tags != null).Select(row => row.Tags!);
        return _journal.PluginConfig.TagMode == TagMode.TagTable
            ? null
            : await Spellings.InListsAsync(lists, _journal.PluginConfig.TagSeparator, tags, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the numbers that the events no longer show: those of deleted rows, and those in the metadata table.</summary>
    public async IAsyncEnumerable<Proto.EventKey> DeletedNumbersAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var database = _events.GetConnection();
        var numbers = database.GetTable<JournalRow>()
            .Where(row => row.Deleted)
            .Select(row => KeyOf(row.PersistenceId, row.SequenceNumber))
            .AsAsyncEnumerable();
        if (_hasMetadata)
        {
            var metadata = database.GetTable<JournalMetaData>().Select(row => KeyOf(row.PersistenceId, row.SequenceNumber));
            numbers = numbers.Concat(metadata.AsAsyncEnumerable());
        }

        await foreach (var number in numbers.WithCancellation(cancellation).ConfigureAwait(false))
        {
            yield return number;
        }
    }

    /// <summary>Returns the events that are not deleted, in the order of their offsets.</summary>
    public async IAsyncEnumerable<Proto.Event> EventsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var database = _events.GetConnection();
        var after = long.MinValue;
        var pageRows = MaxPageRows;
        while (true)
        {
            var query = database.GetTable<JournalRow>()
                .Where(row => row.Ordering > after && !row.Deleted)
                .OrderBy(row => row.Ordering)
                .Take(pageRows);
            var rows = await PageOfAsync(query, cancellation).ConfigureAwait(false);
            if (rows.Count == 0)
            {
                yield break;
            }

            var tags = await TagsAsync(database, rows[0].Ordering, rows[^1].Ordering, cancellation).ConfigureAwait(false);
            foreach (var row in rows)
            {
                yield return EventOf(row, tags[row.Ordering]);
            }

            after = rows[^1].Ordering;

            // A database server also sends the rows that a page leaves out.
            pageRows = Math.Min(2 * rows.Count, MaxPageRows);
        }
    }

    public async IAsyncEnumerable<(string Id, WholeSnapshot Snapshot)> SnapshotsAsync(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var database = _snapshots?.GetConnection();
        if (database is null)
        {
            yield break;
        }

        // On SQL Server, the time is a date. Elsewhere it is in ticks.
        var rows = database.UseDateTime
            ? database.GetTable<DateTimeSnapshotRow>().AsAsyncEnumerable().Select(WithTicks)
            : database.GetTable<LongSnapshotRow>().AsAsyncEnumerable();
        await foreach (var row in rows.WithCancellation(cancellation).ConfigureAwait(false))
        {
            var name = $"The snapshot {row.SequenceNumber} of '{row.PersistenceId}'";
            var payload = PayloadOf(name, row.SerializerId, row.Manifest, row.Payload);
            yield return (row.PersistenceId, new WholeSnapshot(row.SequenceNumber, row.Created, payload));
        }
    }

    private static async Task<List<JournalRow>> PageOfAsync(IQueryable<JournalRow> query, CancellationToken cancellation)
    {
        List<JournalRow> rows = [];
        long bytes = 0;
        await foreach (var row in query.AsAsyncEnumerable().WithCancellation(cancellation).ConfigureAwait(false))
        {
            rows.Add(row);
            bytes += row.Message.Length;
            if (bytes >= PageBytes)
            {
                break;
            }
        }

        return rows;
    }

    private static Config SectionOf(Config config, string plugin)
    {
        foreach (var key in (string[])[$"{plugin}.connection-string", $"{plugin}.provider-name"])
        {
            if (string.IsNullOrEmpty(config.GetString(key)))
            {
                throw new RaftConfigurationException(key, "not set", "the import needs it. Keep the SQL plugin's settings in HOCON");
            }
        }

        return config.GetConfig(plugin);
    }

    /// <summary>Whether a table exists with all its columns.</summary>
    private async Task<bool> CanReadAsync<TRow>(AkkaPersistenceDataConnectionFactory connections, CancellationToken cancellation)
        where TRow : class
    {
        using var database = connections.GetConnection();
        try
        {
            await database.GetTable<TRow>().Take(1).ToListAsync(cancellation).ConfigureAwait(false);
            return true;
        }
        catch (DbException missing) when (MeansMissing(missing))
        {
            return false;
        }
    }

    /// <summary>
    /// The providers have no common error code for a missing table or column. If a lock or a timeout counted as one, the import would leave
    /// out tags or highest numbers, and its verification would not notice.
    /// </summary>
    private bool MeansMissing(DbException failure)
    {
        if (_journal.ProviderName.StartsWith(ProviderName.SQLite, StringComparison.OrdinalIgnoreCase))
        {
            return failure.Message.Contains("no such ", StringComparison.Ordinal);
        }

        // These are the codes of PostgreSQL and of MySQL. SQL Server's driver (207, 208) and Oracle's MySql.Data (1054, 1146) have theirs
        // only in a property of their own.
        return failure.SqlState is { } state
            ? state is "42P01" or "42703" or "42S02" or "42S22"
            : failure.GetType().GetProperty("Number")?.GetValue(failure) is 207 or 208 or 1054 or 1146;
    }

    private static Proto.EventKey KeyOf(string persistenceId, long number) => new() { PersistenceId = persistenceId, SequenceNr = number };

    private static LongSnapshotRow WithTicks(DateTimeSnapshotRow row) => new()
    {
        PersistenceId = row.PersistenceId,
        SequenceNumber = row.SequenceNumber,
        Created = row.Created.Ticks,
        Payload = row.Payload,
        Manifest = row.Manifest,
        SerializerId = row.SerializerId,
    };

    private static Proto.Payload PayloadOf(string what, int? serializerId, string? manifest, byte[] data) => new()
    {
        SerializerId = serializerId ?? throw new InvalidDataException(
            $"{what} has no serializer id, as in the plugins before Akka.NET 1.3. Set that column to the id of its serializer."),
        Manifest = manifest ?? "",
        Data = UnsafeByteOperations.UnsafeWrap(data),
    };

    private async Task<ILookup<long, string>> TagsAsync(AkkaDataConnection database, long first, long last, CancellationToken cancellation)
    {
        var query = database.GetTable<JournalTagRow>().Where(tag => tag.OrderingId >= first && tag.OrderingId <= last);
        var rows = _hasTagTable ? await query.ToListAsync(cancellation).ConfigureAwait(false) : [];
        return rows.ToLookup(tag => tag.OrderingId, tag => tag.TagValue);
    }

    private Proto.Event EventOf(JournalRow row, IEnumerable<string> tagsInTable)
    {
        var name = $"The event {row.SequenceNumber} of '{row.PersistenceId}'";
        var tagsInColumn = SplitTags(name, row.Tags ?? "");
        return new Proto.Event
        {
            PersistenceId = row.PersistenceId,
            SequenceNr = row.SequenceNumber,
            Offset = row.Ordering,
            Timestamp = row.Timestamp,
            Writer = row.WriterUuid ?? "",
            Payload = PayloadOf(name, row.Identifier, row.Manifest, row.Message),
            Tags = { tagsInTable.Union(tagsInColumn).Order(StringComparer.Ordinal) },
        };
    }

    /// <summary>The plugin writes a separator before each tag. With a wrong one, queries would find nothing after the import.</summary>
    private string[] SplitTags(string what, string column)
    {
        var separator = _journal.PluginConfig.TagSeparator;
        if (column.Length > 0 && !column.StartsWith(separator, StringComparison.Ordinal))
        {
            throw new InvalidDataException(
                $"{what} has the tags '{column}', which do not begin with '{separator}'."
                + " Set the SQL journal's tag-separator to the one that they were written with, or correct such rows.");
        }

        return column.Split(separator, StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>The plugin maps the column of tags and the metadata table only with these settings. Nothing is written.</summary>
    private AkkaPersistenceDataConnectionFactory ConnectionsWith(TagMode mode)
    {
        var settings = ConfigurationFactory.ParseString($"tag-write-mode = {mode}, delete-compatibility-mode = on");
        return new AkkaPersistenceDataConnectionFactory(new JournalConfig(settings.WithFallback(_section)));
    }
}
