using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Cross-checks the end of the journal against the last row, SQLite's row counter and the index. A replay would not notice a lost last row;
/// it would just end early.
/// </summary>
internal sealed record JournalTail(
    (object Place, object Owner, object Number, object Deleted)? LastRow, object? RowsWritten, object? LastIndexed)
{
    public static JournalTail Of(SqliteConnection connection, string serverId) => new(
        LastRowOf(connection),
        Value(connection, "SELECT seq FROM sqlite_sequence WHERE name = 'journal'", serverId),
        Value(connection, "SELECT max(sequence_number) FROM journal WHERE persistence_id = @id", serverId));

    public string? OtherOwner => LastIndexed is null ? LastRow?.Owner as string : null;

    public string? Fault(string serverId)
    {
        if (LastRow is not var (place, owner, number, deleted))
        {
            return RowsWritten is long and > 0 ? $"{RowsWritten} rows were written to it, but it has none" : null;
        }

        if (owner as string != serverId)
        {
            return $"its last row is record {number} of '{owner}', not of '{serverId}'";
        }

        if (RowsWritten is long && !RowsWritten.Equals(place))
        {
            return $"{RowsWritten} rows were written to it, but the last one is row {place} with record {number}";
        }

        if (!number.Equals(LastIndexed))
        {
            return $"its last row is record {number}, but its index ends with record {LastIndexed ?? "none"}";
        }

        return deleted is 0L ? null : $"its last record, {number}, is marked as deleted";
    }

    private static (object Place, object Owner, object Number, object Deleted)? LastRowOf(SqliteConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText =
            "SELECT ordering, persistence_id, sequence_number, deleted FROM journal NOT INDEXED ORDER BY ordering DESC LIMIT 1";
        using var reader = command.ExecuteReader();
        return reader.Read() ? (reader.GetValue(0), reader.GetValue(1), reader.GetValue(2), reader.GetValue(3)) : null;
    }

    private static object? Value(SqliteConnection connection, string statement, string serverId)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        command.Parameters.AddWithValue("@id", serverId);
        return command.ExecuteScalar() is var value and not DBNull ? value : null;
    }
}
