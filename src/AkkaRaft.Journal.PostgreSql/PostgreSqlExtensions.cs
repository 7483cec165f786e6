using AkkaRaft.Journal.PostgreSql;

namespace AkkaRaft;

/// <summary>Selects PostgreSQL as a server's journal.</summary>
public static class PostgreSqlExtensions
{
    /// <summary>Keeps the journal in a database, and the snapshots in <c>snapshots</c> in a directory.</summary>
    /// <remarks>You must ensure that <c>fsync</c> and <c>synchronous_commit</c> are on, and that one process uses the database.</remarks>
    /// <param name="options">The server's options.</param>
    /// <param name="connectionString">An Npgsql connection string. The database must exist, and servers should not share one.</param>
    /// <param name="directory">The server's own directory. It is created if it does not exist.</param>
    public static RaftServerOptions UsePostgreSql(this RaftServerOptions options, string connectionString, string directory)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionString);

        // These timeouts expire before the circuit breaker's, so errors name the cause. The application's values come later and win.
        const string defaults = "Timeout=3;Command Timeout=5;Maximum Pool Size=8;";
        return options.Use(directory, _ => new PostgreSqlRaftJournal(defaults + connectionString));
    }
}
