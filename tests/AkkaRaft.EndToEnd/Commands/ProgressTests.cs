using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary>Long commands show their progress on a terminal, and nowhere else.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class ProgressTests
{
    private const int ValueBytes = 1024 * 1024;

    [FactWith(SystemPackage.Script)]
    public async Task Backup_snapshot_and_restore_show_their_progress_on_a_terminal()
    {
        await using var cluster = TestCluster.Start(nodes: 1);
        var noise = new byte[ValueBytes];
        Random.Shared.NextBytes(noise);
        for (var key = 0; key < 24; key++)
        {
            await cluster.Session.KeyValue.SetAsync($"noise/{key}", noise);
        }

        string[] contact = ["--timeout", "60", "--contact", .. cluster.Contacts];
        var (seen, silent) = (Path.Combine(cluster.Folder, "seen.backup"), Path.Combine(cluster.Folder, "silent.backup"));

        var backup = await CommandLineRun.OnTerminalAsync(["backup", seen, .. contact]);
        Assert.True(backup.ExitCode == ExitCodes.Success, backup.Output);
        Assert.Matches(@"downloading the backup.*100%.*[0-9.]+ MiB/s.*[0-9]+:[0-9]+:[0-9]+", OneLine(backup));
        Assert.Contains("reading the state", backup.Output);
        Assert.Contains("read back and checked.", backup.Output);

        var piped = await CommandLineRun.RunAsync(["backup", silent, .. contact]);
        Assert.Equal("", piped.Error);
        Assert.Equal(2, piped.Output.Split('\n').Length);

        var snapshot = await CommandLineRun.OnTerminalAsync(["snapshot", "take", .. contact]);
        Assert.Contains("node1 has a snapshot of all entries up to", snapshot.Output);
        var json = await CommandLineRun.OnTerminalAsync(["snapshot", "take", "--json", .. contact]);
        Assert.Contains("{\"node\":\"node1\"", json.Output);
        Assert.DoesNotContain("MiB/s", json.Output);
        Assert.DoesNotContain("is taking a snapshot", json.Output);

        await using var restored = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, ClusterId = "restored" });
        var restore = await CommandLineRun.OnTerminalAsync("restore", seen, "--config", restored.Nodes[0].ConfigFile);
        Assert.True(restore.ExitCode == ExitCodes.Success, restore.Output);
        Assert.Contains("writing the state", restore.Output);
    }

    private static string OneLine(CommandLineRun run) => run.Output.ReplaceLineEndings(" ");
}
