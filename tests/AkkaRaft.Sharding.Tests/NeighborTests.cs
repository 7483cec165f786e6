using AkkaRaft.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Sharding.Tests;

/// <summary>Like a single server, a region's node is not the only user of its SQLite file.</summary>
[Trait("Lane", "nightly-regions")]
public sealed class NeighborTests
{
    [Fact]
    public async Task A_file_with_the_applications_events_is_refused_and_left_alone()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(3);
        await cluster.StopAsync(3);
        Execute(
            cluster, "INSERT INTO journal (created, deleted, persistence_id, sequence_number, message) VALUES (0, 0, 'cart', 1, x'01')");

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => cluster.LaunchAsync(3));
        Assert.Contains("raft.db with the persistent actor 'cart'", refusal.Message);
        Assert.Equal(1L, Execute(cluster, "SELECT count(*) FROM journal WHERE persistence_id = 'cart'"));
    }

    [Fact]
    public async Task The_status_and_the_probe_say_why_the_journal_fails_until_it_works_again()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);

        Execute(cluster, "CREATE TRIGGER quota BEFORE INSERT ON journal BEGIN SELECT raise(ABORT, 'over quota'); END");
        await cluster.DepositEverywhereAsync(1);
        await cluster.AwaitHealthAsync(3, HealthStatus.Unhealthy, "over quota");
        await cluster.AwaitAsync(1, "the cause", status => status.Groups.Any(group => $"{group.Problem}".Contains("over quota")));

        Execute(cluster, "DROP TRIGGER quota");
        await cluster.AwaitHealthAsync(3, HealthStatus.Healthy);
        Assert.Equal([2m], await cluster.DepositEverywhereAsync(3));
    }

    [Fact]
    public async Task A_long_reader_is_a_warning_until_it_ends()
    {
        await using var cluster = new RegionCluster(groups: 1);
        await cluster.StartAsync(1, 2, 3);

        using (var reader = Open(cluster))
        {
            using var read = new SqliteCommand("BEGIN; SELECT count(*) FROM journal", reader);
            await read.ExecuteScalarAsync();
            Execute(cluster, "CREATE TABLE large AS SELECT zeroblob(40000000)");
            await cluster.AwaitHealthAsync(3, HealthStatus.Degraded, "raft.db-wal has grown");
        }

        await cluster.AwaitHealthAsync(3, HealthStatus.Healthy);
    }

    private static SqliteConnection Open(RegionCluster cluster)
    {
        var connection = new SqliteConnection($"Data Source={Path.Combine(cluster.DirectoryOf(3), "raft.db")};Pooling=False");
        connection.Open();
        return connection;
    }

    private static object? Execute(RegionCluster cluster, string statement)
    {
        using var connection = Open(cluster);
        using var command = new SqliteCommand(statement, connection);
        return command.ExecuteScalar();
    }
}
