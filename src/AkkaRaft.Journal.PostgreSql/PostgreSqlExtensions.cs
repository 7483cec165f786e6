using AkkaRaft.Journal.PostgreSql;

namespace AkkaRaft;

/// <summary>Selects PostgreSQL as a server's journal.</summary>
public static class PostgreSqlExtensions
{
    /// <summary>Keeps the journal in a database, and the snapshots in the <c>snapshots</c> subfolder of a local directory.</summary>
    /// <remarks>A database that could lose writes is refused. So is one whose journal belongs to another directory.</remarks>
    /// <param name="options">The server's options.</param>
    /// <param name="connectionString">An Npgsql connection string. The database must exist, and servers should not share one.</param>
    /// <param name="directory">The server's own directory. It is created if it does not exist.</param>
    public static RaftServerOptions UsePostgreSql(this RaftServerOptions options, string connectionString, string directory)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);

        // Time out before the circuit breaker does, so that errors name the cause. Writes and trims share one connection.
        // The connection string can override these defaults.
        const string defaults = "Timeout=6;Command Timeout=5;Maximum Pool Size=1;";
        return options.UseJournal(new PostgreSqlRaftJournal(defaults + connectionString), directory);
    }
}
