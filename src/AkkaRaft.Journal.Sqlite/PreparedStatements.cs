using System.Data.Common;
using LinqToDB.Common;
using LinqToDB.Interceptors;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>Keeps the statements of a write prepared: the plugin's INSERT, and the query for the end mark. Thread-safe.</summary>
/// <remarks>
/// The plugin opens a connection for each transaction. Microsoft.Data.Sqlite pools the native handle, but discards its statements. So
/// SQLite would compile them again for each write.
/// </remarks>
internal sealed class PreparedStatements : CommandInterceptor
{
    /// <summary>The plugin has one INSERT for each number of rows, which makes ten by default.</summary>
    public const int MaxStatements = 32;

    private readonly Lock _gate = new();
    private readonly Dictionary<(sqlite3 Handle, string Text), sqlite3_stmt> _statements = [];

    public override Option<int> ExecuteNonQuery(CommandEventData eventData, DbCommand command, Option<int> result)
    {
        if (command.CommandText.StartsWith("INSERT", StringComparison.Ordinal) && TryExecute(command) is not null)
        {
            return raw.sqlite3_changes(HandleOf(command));
        }

        return result;
    }

    public override Task<Option<int>> ExecuteNonQueryAsync(
        CommandEventData eventData, DbCommand command, Option<int> result, CancellationToken cancellationToken) =>
        Task.FromResult(ExecuteNonQuery(eventData, command, result));

    /// <summary>Runs a command with one statement, and returns the integer in its first row, or 0 if it has no row.</summary>
    /// <returns>Null if the command has not run. The caller must then run it in the usual way.</returns>
    /// <exception cref="SqliteException">The statement has failed.</exception>
    public long? TryExecute(DbCommand command)
    {
        using var scope = _gate.EnterScope();
        if (StatementOf(command) is not { } statement)
        {
            return null;
        }

        try
        {
            if (!TryBind(statement, command.Parameters))
            {
                return null;
            }

            var result = raw.sqlite3_step(statement);
            SqliteException.ThrowExceptionForRC(result, HandleOf(command));
            return result == raw.SQLITE_ROW ? raw.sqlite3_column_int64(statement, 0) : 0;
        }
        finally
        {
            // Otherwise the statement would keep its read lock, and its copy of the records.
            raw.sqlite3_reset(statement);
            raw.sqlite3_clear_bindings(statement);
        }
    }

    /// <summary>Discards all statements. SQLite keeps the files of a closed connection open until its statements are gone.</summary>
    public void Clear() => Discard(isObsolete: _ => true);

    private static sqlite3 HandleOf(DbCommand command) => ((SqliteConnection)command.Connection!).Handle!;

    /// <summary>Binds the types that the plugin uses, as Microsoft.Data.Sqlite does. Returns false for any other, or at an error.</summary>
    private static bool TryBind(sqlite3_stmt statement, DbParameterCollection parameters)
    {
        foreach (DbParameter parameter in parameters)
        {
            // linq2db omits the prefix in the INSERT of a single row.
            var name = parameter.ParameterName;
            var index = raw.sqlite3_bind_parameter_index(statement, name.StartsWith('@') ? name : $"@{name}");
            var result = parameter.Value switch
            {
                byte[] bytes => raw.sqlite3_bind_blob(statement, index, bytes),
                string text => raw.sqlite3_bind_text(statement, index, text),
                long number => raw.sqlite3_bind_int64(statement, index, number),
                int number => raw.sqlite3_bind_int64(statement, index, number),
                bool flag => raw.sqlite3_bind_int64(statement, index, flag ? 1 : 0),
                _ => raw.SQLITE_MISMATCH,
            };
            if (result != raw.SQLITE_OK)
            {
                return false;
            }
        }

        // SQLite would take a missing parameter for null.
        return parameters.Count == raw.sqlite3_bind_parameter_count(statement);
    }

    private sqlite3_stmt? StatementOf(DbCommand command)
    {
        var handle = HandleOf(command);
        if (_statements.TryGetValue((handle, command.CommandText), out var statement))
        {
            return statement;
        }

        // The pool closes idle handles.
        Discard(isObsolete: each => each.IsClosed);

        // A statement without parameters has its values in its text, so it will not run again.
        if (_statements.Count == MaxStatements || command.Parameters.Count == 0)
        {
            return null;
        }

        SqliteException.ThrowExceptionForRC(raw.sqlite3_prepare_v2(handle, command.CommandText, out statement), handle);
        _statements.Add((handle, command.CommandText), statement);
        return statement;
    }

    private void Discard(Func<sqlite3, bool> isObsolete)
    {
        using var scope = _gate.EnterScope();
        foreach (var (key, statement) in _statements.Where(each => isObsolete(each.Key.Handle)))
        {
            statement.Dispose();
            _statements.Remove(key);
        }
    }
}
