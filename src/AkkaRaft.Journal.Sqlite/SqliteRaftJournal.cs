using AkkaRaft.Core;
using AkkaRaft.Journal.Sqlite.Plugin;
using LinqToDB;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Akka.Persistence.Sql on SQLite. The plugin writes, replays and trims the journal. This class gives it safe connections, and checks the
/// file before each start.
/// </summary>
internal sealed class SqliteRaftJournal : SqlRaftJournal
{
    private readonly SqliteJournalFiles _files;

    public SqliteRaftJournal(string connectionString)
        : base(SqliteFile.Provider, connectionString, RaftOnlyAdapter.Binding.WithFallback(SqlDefaults))
    {
        SqliteFile.CheckSyntax(connectionString);
        _files = new SqliteJournalFiles(connectionString);
        Files = _files;
    }

    public static SqliteRaftJournal In(string directory) => new(SqliteConnectionString(directory));

    public override void Prepare(ServerId server) => _files.Prepare(server.Value);

    /// <remarks>With a connection factory instead of interceptors, linq2db would combine its mappings again for each write.</remarks>
    protected override DataOptions CreateOptions() => new DataOptions()
        .UseConnectionString(SqliteFile.Provider, _files.PooledConnectionString)
        .UseDataProvider(CachingProvider.Instance)
        .UseBeforeConnectionOpened(_ => _files.RequireInPlace())
        .UseAfterConnectionOpened(JournalConnections.OnOpened)
        .UseInterceptor(new JournalConnections(_files))
        .UseInterceptor(_files.Statements);
}
