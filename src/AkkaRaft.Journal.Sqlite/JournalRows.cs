using AkkaRaft.Wire;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Checks a server's rows for damage that a replay would not notice. Events of other persistent actors are not damage:
/// <see cref="SharedFileCheck"/> refuses them. Each <c>ErrorOf</c> method returns a description, or null.
/// </summary>
internal sealed class JournalRows(SqliteConnection connection, string serverId)
{
    private const string RecordManifest = "'j[a-z]'";

    private static readonly string Serializers = $"({RaftMessageSerializer.Id}, {JournalRecord.RegionSerializerId})";

    /// <summary>The condition for a row that a Raft server has written.</summary>
    private static readonly string IsRecord = $"ifnull(identifier IN {Serializers} AND manifest GLOB {RecordManifest}, 0)";

    public bool HasTable() => Query("SELECT count(*) FROM sqlite_master WHERE name = 'journal' COLLATE NOCASE") is 1L;

    /// <summary>Whether any Raft server has written a row. This may read the whole table.</summary>
    public bool HasRecord() =>
        Query("SELECT count(*) FROM pragma_table_info('journal') WHERE name IN ('identifier', 'manifest')") is 2L
        && Query($"SELECT 1 FROM journal WHERE {IsRecord} LIMIT 1") is not null;

    /// <summary>Returns the <c>ordering</c> of the server's last row, or 0.</summary>
    public long LastOrdering(PreparedStatements? prepared = null)
    {
        using var query = connection.CreateCommand();
        query.CommandText = "SELECT ordering FROM journal WHERE persistence_id = @id ORDER BY sequence_number DESC LIMIT 1";
        query.Parameters.AddWithValue("@id", serverId);
        if (prepared?.TryExecute(query) is { } ordering)
        {
            return ordering;
        }

        return query.ExecuteScalar() as long? ?? 0;
    }

    /// <summary>Describes the Raft server that has written this journal, if that is another one.</summary>
    public string? OtherServer() =>
        LastOrdering() == 0 && OfLastRecord("persistence_id") is string owner && owner != serverId ? $"'{owner}'{OfCluster()}" : null;

    /// <summary>Returns the persistence id of another actor, which sorts before or after the server's.</summary>
    /// <remarks>The id comes from the index, and the rest from the table. So damage to either cannot look like another actor.</remarks>
    public string? OtherActor(bool sortsBefore) => Query(
        $"""
        SELECT persistence_id FROM journal WHERE persistence_id {(sortsBefore ? '<' : '>')} @id AND NOT {IsRecord}
        ORDER BY persistence_id LIMIT 1
        """) as string;

    /// <summary>Checks for lost or damaged rows at the end.</summary>
    /// <param name="file">The database, for the message.</param>
    /// <param name="synced">The number in the journal's end mark.</param>
    public string? ErrorOfEnd(string file, long synced)
    {
        var hasTable = HasTable();
        var last = hasTable ? OfLastRecord("ordering") as long? ?? 0 : 0;
        if (last > 0 && ErrorOfLastRecord() is { } error)
        {
            return error;
        }

        // SQLite's counter also counts rows that the application has removed, so it decides only if the mark is old or missing.
        if (hasTable && last != synced && ErrorOfCounter() is { } missing)
        {
            return missing;
        }

        return last < synced
            ? $"it ends at row {last}, but rows up to {synced} were written: {Path.GetFileName(file)}-wal is damaged or missing"
            : null;
    }

    /// <summary>Checks the columns that a record's checksum does not cover. A replay would blame the serializer's settings.</summary>
    public string? ErrorOfColumns()
    {
        // The replay reports a journal without any record of AkkaRaft, and an unknown manifest that may come from a newer version.
        // One serializer has written all records: that of a single server, or that of a region.
        var number = Query(
            $"""
            WITH own (serializer) AS (SELECT identifier FROM journal WHERE persistence_id = @id AND identifier IN {Serializers} LIMIT 1)
            SELECT sequence_number FROM own, journal NOT INDEXED
            WHERE persistence_id = @id
              AND (identifier IS NOT serializer OR typeof(manifest) <> 'text' OR manifest NOT GLOB {RecordManifest}
                OR typeof(message) <> 'blob' OR typeof(created) <> 'integer' OR typeof(writer_uuid) = 'blob')
            LIMIT 1
            """);
        return number is null ? null : $"record {number} has an invalid column";
    }

    private string? ErrorOfLastRecord()
    {
        var number = OfLastRecord("sequence_number");
        var owner = OfLastRecord("persistence_id");
        if (!Equals(owner, serverId))
        {
            return $"its last row is record {number} of '{owner}', not of '{serverId}'";
        }

        var indexed = Query("SELECT max(sequence_number) FROM journal WHERE persistence_id = @id");
        if (number is null || !number.Equals(indexed))
        {
            return $"its last row is record {number}, but its index ends with record {indexed ?? "none"}";
        }

        return OfLastRecord("deleted") is 0L ? null : $"its last record, {number}, is marked as deleted";
    }

    private string OfCluster()
    {
        try
        {
            return Query("SELECT message FROM journal WHERE manifest = 'jo' LIMIT 1") is byte[] record
                ? $" of cluster '{JournalRecord.ClusterOf(record)}'"
                : "";
        }
        catch (Exception failure) when (failure is DataDamagedException or SqliteException)
        {
            // The file belongs to another server. Do not report it as damaged, or this server would try to repair it.
            return "";
        }
    }

    private string? ErrorOfCounter()
    {
        var last = Query("SELECT max(ordering) FROM journal") as long? ?? 0;
        return Query("SELECT seq FROM sqlite_sequence WHERE name = 'journal'") is long written && written != last
            ? $"{written} rows were written to it, but it ends at row {last}"
            : null;
    }

    /// <summary>Finds the last record even if its persistence id, its serializer or the index is damaged.</summary>
    private object? OfLastRecord(string column) =>
        Query($"SELECT {column} FROM journal NOT INDEXED WHERE persistence_id = @id OR {IsRecord} ORDER BY ordering DESC LIMIT 1");

    private object? Query(string statement) => SqliteFile.Scalar(connection, statement, new SqliteParameter("@id", serverId));
}
