using Akka.Actor;
using Akka.Persistence.Sql;
using AkkaRaft.Persistence.Client;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence.Import;

/// <summary>Moves an application from Akka.Persistence.Sql to AkkaRaft.Persistence.</summary>
public sealed class SqlImport
{
    /// <summary>How many ids or snapshots are handled at once. Each takes a round trip of its own, and a snapshot takes memory.</summary>
    private const int Parallelism = 16;

    private const string SnapshotPluginKey = "akka.persistence.snapshot-store.plugin";

    private readonly SqlTables _sql;
    private readonly StoreClient _store;
    private readonly CancellationToken _cancellation;
    private readonly Dictionary<string, long> _highest = [];

    /// <summary>The size of each id's largest snapshot.</summary>
    private readonly Dictionary<string, int> _snapshotBytes = [];
    private readonly HashSet<string> _tags = [];
    private Proto.ImportedRows _batch = new();
    private long _batchBytes;

    private SqlImport(SqlTables sql, StoreClient store, CancellationToken cancellation)
    {
        _sql = sql;
        _store = store;
        _cancellation = cancellation;
    }

    /// <summary>Whether the actors will look for their snapshots in the store, although none are imported.</summary>
    private bool LosesSnapshots { get; init; }

    private ParallelOptions InParallel => new() { MaxDegreeOfParallelism = Parallelism, CancellationToken = _cancellation };

    /// <summary>
    /// Copies all events and snapshots into an empty namespace, and verifies them. Events keep their offsets, tags and times, and each id
    /// keeps its highest number. The bytes are not decoded, and the database is only read. Stop the application first.
    /// </summary>
    /// <remarks>
    /// The namespace serves nobody else until the import is verified. If the import fails, run it again: it first removes what the last
    /// one has copied. It keeps all persistence ids and tags in memory.
    /// </remarks>
    /// <param name="system">A server or a client of the store. Its HOCON also has the settings of the SQL plugin.</param>
    /// <param name="progress">Is called at the beginning and the end of each stage, and about once a second.</param>
    /// <param name="journalId">The section of the SQL journal.</param>
    /// <param name="snapshotStoreId">
    /// The section of the SQL snapshot store. Pass null if the snapshots are elsewhere, and let the actors keep that store.
    /// </param>
    /// <param name="targetJournalId">The section of the journal on Raft. The events and the snapshots go to its namespace.</param>
    /// <param name="cancellationToken">Interrupts the import, and the wait for a leader before it.</param>
    /// <exception cref="RaftConfigurationException">A setting is missing or invalid.</exception>
    /// <exception cref="InvalidDataException">
    /// The store cannot hold an event or a snapshot, the database takes two ids or tags for one, or the copy differs.
    /// </exception>
    /// <exception cref="InvalidOperationException">The namespace is not empty, or another import has begun in it.</exception>
    /// <exception cref="System.Data.Common.DbException">The database cannot be read.</exception>
    /// <exception cref="RaftRequestException">The store was unavailable for longer than the client's timeout.</exception>
    public static async Task<ImportResult> RunAsync(
        ActorSystem system,
        Action<ImportProgress>? progress = null,
        string journalId = SqlPersistence.JournalConfigPath,
        string? snapshotStoreId = SqlPersistence.SnapshotStoreConfigPath,
        string targetJournalId = RaftPersistence.JournalId,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentException.ThrowIfNullOrEmpty(journalId);
        ArgumentException.ThrowIfNullOrEmpty(targetJournalId);
        var sql = new SqlTables(system.Settings.Config, journalId, snapshotStoreId);
        var plugins = RaftPersistence.Get(system);
        var snapshotsMove = plugins.HasSection(system.Settings.Config.GetString(SnapshotPluginKey) ?? "");
        var store = plugins.For(targetJournalId).Store with { ImportId = $"{Guid.NewGuid():N}" };
        var import = new SqlImport(sql, store, cancellationToken) { LosesSnapshots = snapshotsMove && snapshotStoreId is null };
        return await import.RunStagesAsync(progress).ConfigureAwait(false);
    }

    private static void Require(string? whyInvalid, string what, string persistenceId)
    {
        if (whyInvalid is not null)
        {
            throw new InvalidDataException($"Nothing was imported, because {what} of '{persistenceId}' cannot be stored: {whyInvalid}.");
        }
    }

    private async Task<ImportResult> RunStagesAsync(Action<ImportProgress>? report)
    {
        await _sql.OpenAsync(_cancellation).ConfigureAwait(false);
        var extent = await _sql.ExtentAsync(_cancellation).ConfigureAwait(false);
        var total = extent.Events + extent.Snapshots;
        var expected = await CheckAsync(new ProgressReporter(report, ImportStage.Checking, total)).ConfigureAwait(false);

        await _store.Raft.WhenReadyAsync(_cancellation).ConfigureAwait(false);
        await BeginAsync().ConfigureAwait(false);
        await CopyAsync(new ProgressReporter(report, ImportStage.Copying, total)).ConfigureAwait(false);
        var found = await ReadBackAsync(new ProgressReporter(report, ImportStage.Verifying, total)).ConfigureAwait(false);

        const string advice = "Stop everything that writes to the database, and import again.";
        if (await _sql.ExtentAsync(_cancellation).ConfigureAwait(false) != extent)
        {
            throw new InvalidDataException($"The database has changed during the import. {advice}");
        }

        if (found.Counts != expected.Counts || found.Hash != expected.Hash)
        {
            throw new InvalidDataException($"The database had {expected}, but the store has {found}. {advice}");
        }

        await _store.ProposeAsync(new Proto.Command { EndImport = new() }).ConfigureAwait(false);
        return found.Counts;
    }

    /// <summary>Reads the whole database before anything is written, so that a refusal leaves the namespace empty.</summary>
    private async Task<ContentDigest> CheckAsync(ProgressReporter progress)
    {
        if (await _sql.DuplicateAsync(_cancellation).ConfigureAwait(false) is { } duplicate)
        {
            throw new InvalidDataException(
                $"Nothing was imported, because '{duplicate.PersistenceId}' has several events with the number {duplicate.SequenceNr}."
                + " Decide which one is right, and delete the other rows.");
        }

        var digest = new ContentDigest();
        await foreach (var @event in _sql.EventsAsync(_cancellation).ConfigureAwait(false))
        {
            var whyInvalid = _store.WhyTooLarge(@event.CalculateSize()) ?? StoreLimits.WhyInvalid(@event);
            Require(whyInvalid, $"the event {@event.SequenceNr}", @event.PersistenceId);
            NoteNumber(@event.PersistenceId, @event.SequenceNr);
            _tags.UnionWith(@event.Tags);
            digest.AddEvent(@event);
            progress.CountOne();
        }

        await foreach (var deleted in _sql.DeletedNumbersAsync(_cancellation).ConfigureAwait(false))
        {
            Require(StoreLimits.WhyInvalidId(deleted.PersistenceId), "the highest number", deleted.PersistenceId);
            if (LosesSnapshots)
            {
                throw new InvalidDataException(
                    $"Nothing was imported. Events of '{deleted.PersistenceId}' have been deleted, and without its snapshot it would"
                    + $" recover a wrong state. Keep your snapshot store: on all nodes, set {SnapshotPluginKey} with"
                    + " HoconAddMode.Prepend after WithRaftPersistence. An actor that sets its SnapshotPluginId must keep that too.");
            }

            NoteNumber(deleted.PersistenceId, deleted.SequenceNr);
        }

        foreach (var (id, highest) in _highest)
        {
            digest.AddId(id, highest);
        }

        await foreach (var (id, snapshot) in _sql.SnapshotsAsync(_cancellation).ConfigureAwait(false))
        {
            Require(SnapshotTransfer.WhyInvalid(id, snapshot), $"the snapshot {snapshot.SequenceNr}", id);
            _snapshotBytes[id] = Math.Max(_snapshotBytes.GetValueOrDefault(id), snapshot.Payload.Data.Length);
            digest.AddSnapshot(id, snapshot);
            progress.CountOne();
        }

        await RequireOneSpellingAsync().ConfigureAwait(false);
        return digest;
    }

    /// <summary>The store compares names exactly. It would split an actor or a projection, and the digests would still be equal.</summary>
    private async Task RequireOneSpellingAsync()
    {
        if (await _sql.MergedIdsAsync([.. _highest.Keys.Union(_snapshotBytes.Keys)], _cancellation).ConfigureAwait(false) is { } ids)
        {
            throw new InvalidDataException(
                $"Nothing was imported, because the database takes the persistence ids {ids} for one, and the store would split that"
                + " actor in two. Choose one spelling, write it into all tables of the journal and the snapshots, and let the"
                + " application use only that one.");
        }

        if (await _sql.MergedTagsAsync(_tags, _cancellation).ConfigureAwait(false) is { } tags)
        {
            throw new InvalidDataException(
                $"Nothing was imported, because the database takes the tags {tags} for one, and on the store a query for either would"
                + " miss events. Choose one spelling, write it into all rows, and let the application use only that one.");
        }
    }

    private void NoteNumber(string id, long number) => _highest[id] = Math.Max(_highest.GetValueOrDefault(id), number);

    private async Task BeginAsync()
    {
        Proto.Reply reply;
        do
        {
            _cancellation.ThrowIfCancellationRequested();
            reply = await _store.ProposeAsync(new Proto.Command { BeginImport = new() }).ConfigureAwait(false);
        }
        while (reply.IsClearing);
    }

    private async Task CopyAsync(ProgressReporter progress)
    {
        foreach (var (id, highest) in _highest)
        {
            var key = new Proto.EventKey { PersistenceId = id, SequenceNr = highest };
            await MakeRoomAsync(StoreLimits.StoredBytesOf(key)).ConfigureAwait(false);
            _batch.Highest.Add(key);
        }

        await foreach (var @event in _sql.EventsAsync(_cancellation).ConfigureAwait(false))
        {
            await MakeRoomAsync(StoreLimits.StoredBytesOf(@event)).ConfigureAwait(false);
            _batch.Events.Add(@event);
            progress.CountOne();
        }

        await SendBatchAsync().ConfigureAwait(false);
        var snapshots = _sql.SnapshotsAsync(_cancellation);
        await ParallelBatches.ForEachAsync(snapshots, row => row.Snapshot.Payload.Data.Length, InParallel, async (row, cancellation) =>
        {
            await _store.SaveSnapshotAsync(row.Id, row.Snapshot, cancellation).ConfigureAwait(false);
            progress.CountOne();
        }).ConfigureAwait(false);
    }

    /// <summary>Sends the batch if another row of this size does not fit into it.</summary>
    private async Task MakeRoomAsync(long bytes)
    {
        if (_batchBytes > 0 && _batchBytes + bytes > StoreLimits.PageBytes)
        {
            await SendBatchAsync().ConfigureAwait(false);
        }

        _batchBytes += bytes;
    }

    private async Task SendBatchAsync()
    {
        _cancellation.ThrowIfCancellationRequested();
        await _store.ProposeAsync(new Proto.Command { ImportRows = _batch }).ConfigureAwait(false);
        _batch = new Proto.ImportedRows();
        _batchBytes = 0;
    }

    /// <summary>Reads the store with the queries that actors and projections use.</summary>
    private async Task<ContentDigest> ReadBackAsync(ProgressReporter progress)
    {
        var digest = new ContentDigest();
        await Parallel.ForEachAsync(RowsOfAsync(Streams.PersistenceIds), InParallel, async (listed, cancellation) =>
        {
            var highest = await _store.HighestOfAsync(listed.PersistenceId, cancellation).ConfigureAwait(false);
            digest.AddId(listed.PersistenceId, highest);
        }).ConfigureAwait(false);

        await foreach (var @event in RowsOfAsync(Streams.AllEvents).ConfigureAwait(false))
        {
            digest.AddEvent(@event);
            progress.CountOne();
        }

        var ids = _snapshotBytes.Keys.ToAsyncEnumerable();
        await ParallelBatches.ForEachAsync(ids, id => _snapshotBytes[id], InParallel, async (id, cancellation) =>
        {
            var older = SnapshotTransfer.AllOf(id);
            while (await _store.LoadSnapshotAsync(older, cancellation).ConfigureAwait(false) is { } snapshot)
            {
                digest.AddSnapshot(id, snapshot);
                progress.CountOne();
                older.MaxSequenceNr = snapshot.SequenceNr - 1;
            }
        }).ConfigureAwait(false);
        return digest;
    }

    private async IAsyncEnumerable<Proto.Event> RowsOfAsync(string stream)
    {
        var reader = PageReader.OfStream(_store, stream);
        while (!reader.IsDone)
        {
            foreach (var row in await reader.NextAsync(_cancellation).ConfigureAwait(false))
            {
                yield return row;
            }
        }
    }
}
