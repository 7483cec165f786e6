using Akka.Persistence.Sql.Journal;
using AkkaRaft.EndToEnd.Commands;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>The journal of <c>akkaraft cluster</c>, which <c>run-cluster.sh</c> and <c>run-cluster.ps1</c> start.</summary>
public sealed class DefaultJournalTests
{
    [Fact]
    [Trait("Lane", "ci")]
    public async Task The_readmes_cluster_writes_through_Akka_Persistence_Sql()
    {
        await using var cluster = new ClusterProcess(nodes: 1) { EtcdPort = 0 };
        await cluster.StartAsync();

        await cluster.OutputAsync("set", "colour", "ultramarine");

        var node = NodeSettings.Load(NodeConfiguration.Load(Path.Combine(cluster.Folder, "hocon", "node1.conf"), []));
        Assert.Equal(typeof(SqlWriteJournal), Type.GetType(node.Config.GetString($"{node.Journal.Plugin}.class")));

        // Akka.Persistence.Sql 1.5.73 signs its rows with an id of its own. Akka's WriterGuid, which other writers store, has dashes.
        using var journal = SqliteFile.OpenExisting($"Data Source={SqliteFile.PathIn(Path.Combine(cluster.Folder, "node1"))}");
        var writer = SqliteFile.Scalar(journal, "SELECT writer_uuid FROM journal WHERE instr(message, CAST('ultramarine' AS blob))");
        Assert.Matches("^[0-9a-f]{32}$", writer as string);
    }

    [Fact]
    [Trait("Lane", "nightly-commands")]
    public async Task One_option_selects_the_file_journal()
    {
        await using var cluster = new ClusterProcess(nodes: 1, "--journal", "file-journal") { EtcdPort = 0 };
        await cluster.StartAsync();

        await cluster.OutputAsync("set", "colour", "blue");

        Assert.NotEmpty(Directory.GetFiles(cluster.Folder, "*.segment", SearchOption.AllDirectories));
        Assert.Empty(Directory.GetFiles(cluster.Folder, "raft.db", SearchOption.AllDirectories));
    }

    [Fact]
    [Trait("Lane", "nightly-damaged-files")]
    public async Task A_node_that_has_lost_its_wal_file_after_500_writes_is_refused()
    {
        const string fault = "raft.db-wal is damaged or missing";
        await using var cluster = TestCluster.Start(nodes: 1);
        for (var i = 1; i < 500; i++)
        {
            await cluster.SetAsync("count", $"{i}");
        }

        // A reader keeps a checkpoint from copying the last write. The file would then hold nothing that could be lost.
        using (var reader = SqliteFile.OpenExisting($"Data Source={cluster.JournalFile(0)}"))
        {
            SqliteFile.Scalar(reader, "BEGIN; SELECT count(*) FROM journal");
            await cluster.SetAsync("count", "500");
            await cluster.KillAsync(0);
        }

        File.Delete($"{cluster.JournalFile(0)}-wal");
        File.Delete($"{cluster.JournalFile(0)}-shm");

        var inspected = await CommandLineRun.RunAsync("inspect", cluster.DataFolder(0));
        Assert.Equal(ExitCodes.Failure, inspected.ExitCode);
        Assert.Contains(fault, inspected.Output);
        (await CommandLineRun.RunAsync("node", "--config", cluster.Nodes[0].ConfigFile)).AssertRefused(ExitCodes.Failure, fault);
    }
}
