using Akka.Persistence;
using Akka.Serialization;
using AkkaRaft.Storage;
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
