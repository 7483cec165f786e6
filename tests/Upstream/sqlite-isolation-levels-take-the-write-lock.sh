#!/usr/bin/env bash
# Microsoft.Data.Sqlite: a transaction that only reads takes the write lock, at every isolation level but ReadUncommitted. So it fails with
# "database is locked" during another connection's long write, even in WAL mode.
#
# Workaround: read-isolation-level in src/AkkaRaft/sql-journal.conf.
source "$(dirname "$0")/common.sh"

build Microsoft.Data.Sqlite <<'CSHARP'
using System.Data;
using Microsoft.Data.Sqlite;

const string ConnectionString = "Data Source=upstream.db;Pooling=False;Default Timeout=1";
using var writer = new SqliteConnection(ConnectionString);
writer.Open();
Run(writer, null, "PRAGMA journal_mode=WAL");
Run(writer, null, "CREATE TABLE t (x INTEGER)");
Run(writer, null, "INSERT INTO t VALUES (1)");
Run(writer, null, "BEGIN IMMEDIATE");
foreach (var level in new[] { IsolationLevel.Serializable, IsolationLevel.ReadCommitted, IsolationLevel.ReadUncommitted })
{
    using var reader = new SqliteConnection(ConnectionString);
    reader.Open();
    try
    {
        using var transaction = reader.BeginTransaction(level);
        Console.WriteLine($"{level}: read {Run(reader, transaction, "SELECT x FROM t")}, and is {transaction.IsolationLevel}");
    }
    catch (SqliteException failure)
    {
        Console.WriteLine($"{level}: SQLite error {failure.SqliteErrorCode}");
    }
}

static object? Run(SqliteConnection connection, SqliteTransaction? transaction, string statement)
{
    using var command = connection.CreateCommand();
    command.Transaction = transaction;
    command.CommandText = statement;
    return command.ExecuteScalar();
}
CSHARP
run >seen
expect <<'EXPECTED'
surprise Serializable: SQLite error 5
surprise ReadCommitted: SQLite error 5
control  ReadUncommitted: read 1, and is Serializable
EXPECTED
