using System.Net.Sockets;
using Npgsql;

namespace AkkaRaft.Node.Inspection;

internal sealed class PostgresJournalSource : IJournalSource
{
    private readonly NpgsqlConnection _connection;

    private PostgresJournalSource(NpgsqlConnection connection) => _connection = connection;

    public string Name => $"the database {_connection.Database}";

    public static PostgresJournalSource Open(string connectionString)
    {
        NpgsqlConnection? connection = null;
        try
        {
            connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(connectionString) { Pooling = false }.ConnectionString);
            connection.Open();
            return new PostgresJournalSource(connection);
        }
        catch (Exception failure) when (failure is NpgsqlException or SocketException or TimeoutException or ArgumentException)
        {
            connection?.Dispose();
            throw new NodeException(
                $"The journal's database cannot be read: {failure.Message.ReplaceLineEndings(" ")}", ExitCodes.Failure, failure);
        }
    }

    public JournalFacts? Facts() => null;

    /// <summary>PostgreSQL verifies pages as it reads them.</summary>
    public IReadOnlyList<string> FaultsOfFile() => [];

    public IEnumerable<JournalRow> Rows(string serverId) =>
        JournalTable.Rows(_connection, "WHERE persistence_id = @id ORDER BY sequence_number", serverId);

    public string? FaultOfTail(string serverId) => null;

    public void Dispose() => _connection.Dispose();
}
