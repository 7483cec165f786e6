using Akka.Persistence;
using Akka.Serialization;
using AkkaRaft.Storage;
using AkkaRaft.Wire;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Prepared statements on one connection. Each change is synced before it returns.</summary>
internal sealed class JournalTable(string connectionString) : IDisposable
{
    private const string Insert = "INSERT INTO journal (created, deleted, persistence_id, sequence_number, message, manifest, identifier,"
        + " writer_uuid) VALUES (?1, 0, ?2, ?3, ?4, ?5, ?6, ?7)";

    /// <summary>Deletes old rows. It always keeps the last row, because the plugin reads the highest sequence number from it.</summary>
    private const string DeleteUpTo = "DELETE FROM journal WHERE persistence_id = ?1"
        + " AND sequence_number <= min(?2, (SELECT max(sequence_number) - 1 FROM journal WHERE persistence_id = ?1))";

    /// <summary>The plugin marks the last row as deleted instead of removing it, so that row counts here but is not replayed.</summary>
    private const string SelectHighest = "SELECT max(sequence_number) FROM journal WHERE persistence_id = ?1";

    private const string SelectRange = "SELECT sequence_number, message, identifier, manifest, writer_uuid FROM journal"
        + " WHERE persistence_id = ?1 AND sequence_number BETWEEN ?2 AND ?3 AND deleted = 0 ORDER BY sequence_number LIMIT ?4";

    // A checkpoint blocks writes. Keep it short, and randomize the interval so that servers rarely checkpoint at the same time.
    private const int MinCheckpointPages = 400;
    private const int MaxCheckpointPages = 700;

    private readonly SqliteConnection _connection = new($"{connectionString};Pooling=False");
    private readonly Dictionary<string, sqlite3_stmt> _statements = [];
    private EndMark? _end;

    public void Append(List<AtomicWrite> batch, Serialization serialization)
    {
        Run(Prepared("BEGIN IMMEDIATE"));
        var insert = Prepared(Insert);
        foreach (var record in batch.SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload))
        {
            var serializer = serialization.FindSerializerFor(record.Payload);
            Check(raw.sqlite3_bind_int64(insert, 1, DateTime.UtcNow.Ticks));
            Check(raw.sqlite3_bind_text(insert, 2, record.PersistenceId));
            Check(raw.sqlite3_bind_int64(insert, 3, record.SequenceNr));
            Check(raw.sqlite3_bind_blob(insert, 4, serializer.ToBinary(record.Payload)));
            Check(raw.sqlite3_bind_text(insert, 5, Serialization.ManifestFor(serializer, record.Payload)));
            Check(raw.sqlite3_bind_int(insert, 6, serializer.Identifier));
            Check(raw.sqlite3_bind_text(insert, 7, record.WriterGuid));
            Run(insert);
        }

        Run(Prepared("COMMIT"));
        if (batch.Count > 0)
        {
            _end ??= new EndMark(SqliteFile.EndMarkOf(SqliteFile.NameOf(connectionString)));
            _end.Write(raw.sqlite3_last_insert_rowid(_connection.Handle));
        }
    }

    /// <summary>Passes the requested records to a callback in order, and returns the highest sequence number. It takes no lock.</summary>
    public long Replay(ReplayMessages replay, Serialization serialization, Action<IPersistentRepresentation> replayed)
    {
        var highest = HighestOf(replay.PersistenceId);
        var select = Prepared(SelectRange);
        Check(raw.sqlite3_bind_text(select, 1, replay.PersistenceId));
        Check(raw.sqlite3_bind_int64(select, 2, replay.FromSequenceNr));
        Check(raw.sqlite3_bind_int64(select, 3, Math.Min(replay.ToSequenceNr, highest)));
        Check(raw.sqlite3_bind_int64(select, 4, replay.Max));
        while (NextRow(select))
        {
            var sequenceNr = raw.sqlite3_column_int64(select, 0);
            var bytes = raw.sqlite3_column_blob(select, 1).ToArray();
            var payload = RaftMessageSerializer.ReadForReplay(bytes, raw.sqlite3_column_int(select, 2), TextOf(select, 3), serialization);
            replayed(new Persistent(payload, sequenceNr, replay.PersistenceId, writerGuid: TextOf(select, 4)));
        }

        Check(raw.sqlite3_reset(select));
        return highest;
    }

    public void Delete(string persistenceId, long upTo)
    {
        var delete = Prepared(DeleteUpTo);
        Check(raw.sqlite3_bind_text(delete, 1, persistenceId));
        Check(raw.sqlite3_bind_int64(delete, 2, upTo));
        Run(delete);
    }

    public void Dispose()
    {
        foreach (var statement in _statements.Values)
        {
            statement.Dispose();
        }

        _connection.Dispose();
        _end?.Dispose();
    }

    private static string TextOf(sqlite3_stmt row, int column) => raw.sqlite3_column_text(row, column).utf8_to_string() ?? "";

    private long HighestOf(string persistenceId)
    {
        var select = Prepared(SelectHighest);
        Check(raw.sqlite3_bind_text(select, 1, persistenceId));
        var highest = NextRow(select) ? raw.sqlite3_column_int64(select, 0) : 0;
        Check(raw.sqlite3_reset(select));
        return highest;
    }

    private bool NextRow(sqlite3_stmt statement)
    {
        var result = raw.sqlite3_step(statement);
        Check(result);
        return result == raw.SQLITE_ROW;
    }

    private sqlite3_stmt Prepared(string sql)
    {
        if (_statements.Count == 0)
        {
            _connection.Open();
            SqliteFile.MakeSafe(_connection);
            SqliteFile.Scalar(_connection, $"PRAGMA busy_timeout={_connection.DefaultTimeout * 1000}");

            SqliteFile.Scalar(_connection, $"PRAGMA wal_autocheckpoint={Random.Shared.Next(MinCheckpointPages, MaxCheckpointPages)}");
        }

        if (!_statements.TryGetValue(sql, out var statement))
        {
            Check(raw.sqlite3_prepare_v2(_connection.Handle, sql, out statement));
            _statements.Add(sql, statement);
        }

        return statement;
    }

    private void Run(sqlite3_stmt statement)
    {
        Check(raw.sqlite3_step(statement));
        Check(raw.sqlite3_reset(statement));
    }

    private void Check(int result) => SqliteException.ThrowExceptionForRC(result, _connection.Handle);
}
