#!/usr/bin/env bash
# Microsoft.Data.Sqlite: a connection from the pool keeps the PRAGMA synchronous of its previous user. So other code in the process can turn
# off the syncs of our commits.
#
# Workaround: OnOpened in src/AkkaRaft.Journal.Sqlite/JournalConnections.cs sets the pragma again on a connection that it has already
# configured.
source "$(dirname "$0")/common.sh"

build Microsoft.Data.Sqlite <<'CSHARP'
using Microsoft.Data.Sqlite;

foreach (var options in new[] { "", ";Pooling=False" })
{
    var connectionString = "Data Source=upstream.db" + options;
    using (var first = new SqliteConnection(connectionString))
    {
        first.Open();
        Run(first, "PRAGMA synchronous=OFF");
    }

    using var second = new SqliteConnection(connectionString);
    second.Open();
    Console.WriteLine($"{(options.Length == 0 ? "pooled" : "not pooled")}: synchronous={Run(second, "PRAGMA synchronous")}");
}

static object? Run(SqliteConnection connection, string statement)
{
    using var command = connection.CreateCommand();
    command.CommandText = statement;
    return command.ExecuteScalar();
}
CSHARP
run >seen
expect <<'EXPECTED'
surprise pooled: synchronous=0
control  not pooled: synchronous=2
EXPECTED
