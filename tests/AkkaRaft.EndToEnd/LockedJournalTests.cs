using System.Collections.Concurrent;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.EndToEnd;

/// <summary>Another program holds the journal's write lock, as a backup tool may for a while.</summary>
[Trait("Lane", "nightly-power-loss")]
public sealed class LockedJournalTests
{
    [Fact]
    public async Task A_node_with_a_locked_journal_reads_it_reports_the_lock_and_recovers()
    {
        var log = new ConcurrentQueue<string>();
        await using var cluster = TestCluster.Start(new TestClusterOptions
        {
            Nodes = 1,
            Overrides =
                """
                akka.persistence.journal.sql.connection-string = "Data Source="${akka-raft.data-directory}"/raft.db;Default Timeout=1"
                """,
            Output = (_, line) => log.Enqueue(line),
        });
        await cluster.SetAsync("colour", "blue");
        await cluster.KillAsync(0);
        log.Clear();

        using (Lock(cluster.JournalFile(0)))
        {
            cluster.StartNode(0);
            await LinesAsync(1, "recovered from its journal: last index");
            await LinesAsync(2, "a write to the journal failed", "database is locked");
            await LinesAsync(2, "restarting from its journal in");
            Assert.True(cluster.IsRunning(0), cluster.LastLines(0));
        }

        Assert.Equal("blue", (await cluster.Session.KeyValue.GetAsync("colour"))?.Value);
        await cluster.SetAsync("colour", "green");

        Task LinesAsync(int count, params string[] words) => Eventually.IsTrueAsync(
            $"{count} lines with: {string.Join(", ", words)}", () => Task.FromResult(log.Count(line => words.All(line.Contains)) >= count));
    }

    /// <summary>Holds the write lock until the result is disposed.</summary>
    private static SqliteConnection Lock(string file)
    {
        var connection = new SqliteConnection($"Data Source={file};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "BEGIN IMMEDIATE";
        command.ExecuteNonQuery();
        return connection;
    }
}
