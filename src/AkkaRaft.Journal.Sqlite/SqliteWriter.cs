using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Writes a server's records directly into the table of the Akka.Persistence.Sql plugin, using a single thread and connection. Each batch
/// is one transaction. Replay requests are forwarded to the plugin.
/// </summary>
internal sealed class SqliteWriter(Config config) : WriteJournalBase
{
    private readonly string _plugin = config.GetString("plugin");
    private JournalTable? _table;

    /// <summary>Set when a write fails. To avoid a gap in the journal, all further writes fail until the next replay.</summary>
    private Exception? _failure;

    private JournalTable Table => _table ??= new JournalTable(Context.System.Settings.Config.GetString($"{_plugin}.connection-string"));

    public static Config DefaultsFor(string plugin) => $$"""
        {{plugin}} {
          direct-writes = on
          direct {
            class = "{{typeof(SqliteWriter).FullName}}, AkkaRaft.Journal.Sqlite"
            plugin = "{{plugin}}"
            plugin-dispatcher = "{{plugin}}.direct.dispatcher"
            dispatcher.type = "AkkaRaft.Node.DedicatedThreadDispatcher, AkkaRaft"
          }
        }
        """;

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case WriteMessages write:
                List<AtomicWrite> batch = [.. write.Messages.OfType<AtomicWrite>()];
                _failure ??= Try(() => Table.Append(batch, Context.System.Serialization));
                WriteReplies.Send(write, batch, _failure, rejections: null);
                break;
            case DeleteMessagesTo delete:
                delete.PersistentActor.Tell(Try(() => Table.Delete(delete.PersistenceId, delete.ToSequenceNr)) is { } cause
                    ? new DeleteMessagesFailure(cause, delete.ToSequenceNr)
                    : new DeleteMessagesSuccess(delete.ToSequenceNr));
                break;
            default:
                _failure = message is ReplayMessages ? null : _failure;
                Persistence.Instance.Apply(Context.System).JournalFor(_plugin).Forward(message);
                break;
        }

        return true;
    }

    protected override void PostStop() => _table?.Dispose();

    /// <summary>Runs a change and returns its exception, if any. On failure it closes the connection to roll the change back.</summary>
    private Exception? Try(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (Exception cause)
        {
            _table?.Dispose();
            _table = null;
            return cause;
        }
    }
}

/// <summary>Prepared statements on one connection. Each change is synced before it returns.</summary>
internal sealed class JournalTable(string connectionString) : IDisposable
{
    private const string Insert = "INSERT INTO journal (created, deleted, persistence_id, sequence_number, message, manifest, identifier,"
        + " writer_uuid) VALUES (?1, 0, ?2, ?3, ?4, ?5, ?6, ?7)";

    /// <summary>Deletes old rows. It always keeps the last row, because the plugin reads the highest sequence number from it.</summary>
    private const string DeleteUpTo = "DELETE FROM journal WHERE persistence_id = ?1"
        + " AND sequence_number <= min(?2, (SELECT max(sequence_number) - 1 FROM journal WHERE persistence_id = ?1))";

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
        _statements.Values.ToList().ForEach(statement => statement.Dispose());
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

            // A checkpoint blocks writes. Keep it short, and randomize the interval so that servers rarely checkpoint at the same time.
            SqliteFile.Scalar(_connection, $"PRAGMA wal_autocheckpoint={Random.Shared.Next(400, 700)}");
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
