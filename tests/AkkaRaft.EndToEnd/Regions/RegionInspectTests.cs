using System.Text.Json.Nodes;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary><c>akkaraft inspect</c> reads the data directory of a region's node.</summary>
public sealed class RegionInspectTests
{
    [Theory]
    [Trait("Lane", "nightly-damaged-files")]
    [InlineData(HostCluster.Sqlite, "raft.db", "file is not a database")]
    [InlineData(HostCluster.Files, "*.segment", "the checksum of its header is wrong")]
    public async Task It_describes_each_group_and_finds_damage_in_each_kind_of_file(string journal, string journalFile, string error)
    {
        await using var nodes = new RegionNodes { Journal = journal };
        var directory = nodes.DirectoryOf(0);
        var node = await FillAsync(nodes);
        AssertDescribes(node, await CommandLineRun.RunAsync("inspect", directory));
        await nodes.KillAsync(0);

        var json = JsonNode.Parse((await CommandLineRun.RunAsync("inspect", directory, "--json")).AssertSucceeded())!;
        Assert.Equal(node, (string?)json["node"]);
        Assert.Equal([RegionGroup.Placement, 0, 1], json["groups"]!.AsArray().Select(group => (int)group!["group"]!));
        (await CommandLineRun.RunAsync("inspect", directory, "--snapshots", directory)).AssertRefused(ExitCodes.WrongUse, "--snapshots");

        File.WriteAllText(Path.Combine(directory, "banned"), "it is an outdated copy");
        var banned = await ErrorsAsync(directory);
        Assert.Matches("BANNED .*outdated copy", banned);
        Assert.DoesNotContain("DAMAGED", banned);

        Damage(directory, $"*{SnapshotFolder.Ending}");
        Assert.Matches(@"DAMAGED guests-\d: ", await ErrorsAsync(directory));
        Damage(directory, "placement");
        Assert.Matches("DAMAGED .*placement is damaged", await ErrorsAsync(directory));

        // A write-ahead log would have an intact copy of the damaged page.
        Array.ForEach(Directory.GetFiles(directory, "raft.db-*"), File.Delete);
        Damage(directory, journalFile);
        Assert.Contains(error, await ErrorsAsync(directory));
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task It_reads_a_journal_in_PostgreSQL_and_does_not_report_an_outage_as_damage()
    {
        await using var database = await PostgresServer.StartNewAsync();
        foreach (var each in ThreeNodes.All)
        {
            await database.ExecuteAsync($"CREATE DATABASE akkaraft_{each}");
        }

        await using var nodes = new RegionNodes { OwnJournal = each => JournalIn(database.JournalOf($"{each}")) };
        var node = await FillAsync(nodes);
        await nodes.KillAsync(ThreeNodes.All);
        string[] where = [nodes.DirectoryOf(0), "--journal", database.JournalOf("0")];

        AssertDescribes(node, await CommandLineRun.RunAsync(["inspect", .. where]));

        const string lastButOne = "SELECT max(sequence_number) - 1 FROM journal";
        await database.ExecuteAsync($"DELETE FROM journal WHERE sequence_number = ({lastButOne})", "akkaraft_0");
        Assert.Contains("DAMAGED", await ErrorsAsync(where));

        await database.KillAsync();
        (await CommandLineRun.RunAsync(["inspect", .. where])).AssertRefused(ExitCodes.Failure, "database cannot be read");
    }

    private static RaftJournal JournalIn(string database) =>
        new(RaftJournal.SqlPlugin, RaftJournal.SqlSettings("PostgreSQL.15", database, createsTables: true), RaftJournal.SqlDefaults);

    /// <summary>Starts the nodes, and gives one group a command and a snapshot. Returns the id of node 0.</summary>
    private static async Task<string> FillAsync(RegionNodes nodes)
    {
        await nodes.StartAsync(ThreeNodes.All);
        await nodes.AddAsync(0, "ann");
        await nodes.OutputAsync("snapshot", "take");
        return (await nodes[0].StatusAsync()).Node;
    }

    private static void AssertDescribes(string node, CommandLineRun run)
    {
        var text = run.AssertSucceeded();
        Assert.Contains($"node {node} of region 'guests'", text);
        Assert.All(["Group placement", "Group 0", "Group 1"], group => Assert.Contains($"{group}: replica {node}.", text));
        Assert.All(["  Term ", "  Log: ", "  Members: "], line => Assert.Equal(3, text.AsSpan().Count(line)));
        Assert.Contains($"{SnapshotFolder.Ending}: ", text);
        Assert.Contains("All checksums are valid", text);
    }

    private static async Task<string> ErrorsAsync(params string[] where)
    {
        var run = await CommandLineRun.RunAsync(["inspect", .. where]);
        Assert.True(run.ExitCode == ExitCodes.Failure, $"Exit code {run.ExitCode}. It printed: {run.Output}{run.Error}");
        return run.Output + run.Error;
    }

    /// <summary>Flips a byte in the header of each matching file.</summary>
    private static void Damage(string directory, string pattern)
    {
        var files = Directory.GetFiles(directory, pattern, SearchOption.AllDirectories);
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            var bytes = File.ReadAllBytes(file);
            bytes[12] ^= 0xFF;
            File.WriteAllBytes(file, bytes);
        }
    }
}
