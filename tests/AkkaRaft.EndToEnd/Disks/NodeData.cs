using Akka.Configuration;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Data;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>The data directory of a killed node: a trimmed journal with a write-ahead log, and two snapshots.</summary>
public sealed class NodeData : IAsyncLifetime, IDisposable
{
    internal const string ClusterId = "end-to-end";
    internal const string ServerId = "node1";

    private readonly TemporaryFolder _folder = new();
    private NodeSettings _node = null!;

    /// <summary>The directory as the killed node left it.</summary>
    internal string Killed => Path.Combine(_folder.Path, "killed");

    /// <summary>The directory with the whole journal in its main file.</summary>
    internal string Settled => Path.Combine(_folder.Path, "settled");

    public async Task InitializeAsync()
    {
        await using var cluster = TestCluster.Start(nodes: 1, "akka-raft { snapshot-entries = 20 }");
        for (var write = 0; write < 10 || Snapshots(cluster).Length < 2 || FirstRecord(cluster) == 1; write++)
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(client => cluster.SetAsync($"key {client}", $"value {write}")));
        }

        await Eventually.IsTrueAsync("the last snapshot to be recorded, and all but two to be deleted", async () =>
            await cluster.Client.StatusAsync(cluster.Contacts[0]) is { PendingSnapshotOperations: 0, PendingWrites: 0 }
                && Snapshots(cluster).Length == 2);
        await cluster.KillAsync(0);
        Folders.Copy(cluster.DataFolder(0), Killed);
        Folders.Copy(cluster.DataFolder(0), Settled);
        Execute(Settled, "PRAGMA wal_checkpoint(TRUNCATE)");
        Assert.True(File.Exists(Path.Combine(Killed, "raft.db-wal")));
        Assert.False(File.Exists(Path.Combine(Settled, "raft.db-wal")));
        _node = NodeSettings.Load(NodeConfiguration.Load(cluster.Nodes[0].ConfigFile));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _folder.Dispose();

    /// <summary>Does what a node does with its data directory before it listens.</summary>
    internal void StartOn(string directory, string clusterId = ClusterId, string serverId = ServerId)
    {
        var connection = $"Data Source={SqliteFile.PathIn(directory)};Pooling=False";
        var config = ConfigurationFactory.ParseString(
            $$"""
            akka-raft.data-directory = "{{directory}}"
            akka.persistence.journal.sql.connection-string = "{{connection}}"
            """).WithFallback(_node.Config);
        var settings = _node.Server with
        {
            ClusterId = clusterId,
            ServerId = new Core.ServerId(serverId),
            SnapshotDirectory = Path.Combine(directory, "snapshots"),
        };
        Open(new NodeSettings(config, settings, NodeJournal.Of(config)));
    }

    /// <inheritdoc cref="StartOn" />
    internal static void Open(NodeSettings node)
    {
        using var directory = node.LockDirectory();
        directory.OpenJournal();
    }

    /// <summary>Checks a survivor's data directory, as `recover` does without its confirmation option.</summary>
    internal async Task RecoverFromAsync(string directory)
    {
        using var held = DirectoryLock.TryHold(directory, out _);
        DataRecovery.CheckSurvivor(await DataDirectoryInspection.OfAsync(directory));
    }

    /// <summary>Runs a statement on a journal, and leaves the whole journal in its main file.</summary>
    internal static int Execute(string directory, string statement)
    {
        using var connection = new SqliteConnection($"Data Source={SqliteFile.PathIn(directory)};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        return command.ExecuteNonQuery();
    }

    private static string[] Snapshots(TestCluster cluster)
    {
        var folder = Path.Combine(cluster.DataFolder(0), "snapshots");
        return Directory.Exists(folder) ? Directory.GetFiles(folder, "*.snapshot") : [];
    }

    private static long FirstRecord(TestCluster cluster)
    {
        using var connection = new SqliteConnection($"Data Source={cluster.JournalFile(0)};Pooling=False;Mode=ReadOnly");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT min(sequence_number) FROM journal WHERE NOT deleted";
        return (long)command.ExecuteScalar()!;
    }
}
