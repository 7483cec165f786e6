using System.Buffers.Binary;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using Npgsql;

namespace AkkaRaft.Journal.PostgreSql;

/// <summary>
/// The right of one process to use a server's journal. The data directory and the database each have a copy. The directory's lock admits
/// one process, so a second one has another directory, or a copy that misses a start.
/// </summary>
/// <remarks>
/// An advisory lock would belong to a session. PgBouncer shares sessions between its clients, and that of a vanished machine stays open for
/// hours. A claim depends on neither a connection nor a clock, so a restart never waits.
/// <para>
/// The claim is checked just before a transaction, so a former process can complete one write after a takeover. The unique key of the
/// journal then fails the new process's write of that number, and it replays. A former process that writes nothing does not notice the
/// takeover. In a cluster of one member, it answers queries from its own state until it writes.
/// </para>
/// </remarks>
/// <param name="Server">The persistence id of the journal's records.</param>
/// <param name="Directory">A random id of the data directory.</param>
/// <param name="Start">How many times the directory has claimed a journal.</param>
internal sealed record JournalClaim(string Server, long Directory, long Start)
{
    public const string Table = "akkaraft_claims";

    public const string CreateTable = $"CREATE TABLE {Table} (server text PRIMARY KEY, directory bigint NOT NULL, start bigint NOT NULL)";

    /// <summary>The condition for the row of this claim, in a command from <see cref="CommandOf"/>.</summary>
    public const string IsOwnRow = "server = $1 AND directory = $2 AND start = $3";

    private const string FileName = "claim";
    private const int FileBytes = 2 * sizeof(long);

    /// <summary>The condition for a row that this claim may replace. Any directory may claim a journal without records.</summary>
    private const string IsReplaceable =
        "(held.directory = $2 AND held.start < $3) OR NOT EXISTS (SELECT FROM journal WHERE persistence_id = $1)";

    private const string FindObstacle = $"SELECT true FROM {Table} held WHERE server = $1 AND NOT ({IsReplaceable})";

    private const string Replace =
        $"""
        INSERT INTO {Table} AS held VALUES ($1, $2, $3)
        ON CONFLICT (server) DO UPDATE SET directory = $2, start = $3 WHERE {IsReplaceable}
        """;

    /// <summary>Claims the journal for this start. A former process of the directory fails at its next transaction.</summary>
    /// <exception cref="RaftConfigurationException">Another directory, or a later copy of this one, has claimed the journal.</exception>
    /// <exception cref="IOException">The claim cannot be stored in the directory.</exception>
    public static JournalClaim Take(NpgsqlConnection connection, DataDirectory directory)
    {
        using var file = PrivateFiles.OpenOrCreate(Path.Combine(directory.Path, FileName), FileShare.Read);
        var claim = NextAfter(file, directory.Owner.Server);

        // A refused start must not count, or an outdated copy would catch up by trying again.
        using var find = claim.CommandOf(FindObstacle, connection);
        if (find.ExecuteScalar() is not null)
        {
            throw claim.Refusal(connection);
        }

        // The directory comes first. If a crash left it behind the database, it would look like an outdated copy.
        claim.WriteTo(file);
        DiskSync.SyncDirectory(directory.Path);
        using var replace = claim.CommandOf(Replace, connection);
        return replace.ExecuteNonQuery() == 1 ? claim : throw claim.Refusal(connection);
    }

    /// <summary>Returns a command whose three parameters are the server, the directory and the start.</summary>
    public NpgsqlCommand CommandOf(string statement, NpgsqlConnection connection) =>
        new(statement, connection) { Parameters = { new() { Value = Server }, new() { Value = Directory }, new() { Value = Start } } };

    public RaftConfigurationException Refusal(NpgsqlConnection connection) => new(
        "The journal's database",
        $"'{connection.Database}'",
        $"another process has claimed the journal of '{Server}' there, from another data directory or a copy of this one. Give each"
        + " node its own server id and database. To replace a node, give it an empty database too. If the other process has stopped"
        + $" for good, and this directory has its snapshots, run `DELETE FROM {Table} WHERE server = '{Server.Replace("'", "''")}'`");

    private static JournalClaim NextAfter(FileStream file, string server)
    {
        // A shorter file was never synced, so no database has its claim.
        Span<byte> stored = stackalloc byte[FileBytes];
        if (file.ReadAtLeast(stored, FileBytes, throwOnEndOfStream: false) < FileBytes)
        {
            return new JournalClaim(server, Random.Shared.NextInt64(), Start: 1);
        }

        var lastStart = BinaryPrimitives.ReadInt64LittleEndian(stored[sizeof(long)..]);
        return new JournalClaim(server, BinaryPrimitives.ReadInt64LittleEndian(stored), lastStart + 1);
    }

    /// <summary>Overwrites the file in place, because a node with a full disk must still start.</summary>
    private void WriteTo(FileStream file)
    {
        Span<byte> stored = stackalloc byte[FileBytes];
        BinaryPrimitives.WriteInt64LittleEndian(stored, Directory);
        BinaryPrimitives.WriteInt64LittleEndian(stored[sizeof(long)..], Start);
        file.Position = 0;
        file.Write(stored);
        DiskSync.SyncFile(file);
    }
}
