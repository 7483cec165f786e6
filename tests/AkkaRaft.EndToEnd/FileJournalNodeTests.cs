using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>A node with a file journal, from its first start until its data is recovered into a new cluster.</summary>
[Trait("Lane", "nightly-kills")]
public sealed class FileJournalNodeTests
{
    private const int Keys = 40;

    [Fact]
    public async Task Snapshots_remove_segments_and_the_rest_is_enough_to_restart_and_to_recover_a_new_cluster()
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions
        {
            Nodes = 1,
            Journal = JournalKind.Files,
            Overrides =
                """
                akka-raft { snapshot-entries = 100 }
                akka.persistence.journal.file-journal.segment-size = 64KiB
                """,
        });
        var rounds = 0;
        await Eventually.IsTrueAsync("segments to be removed", async () =>
        {
            await WriteAllAsync(cluster, ++rounds);
            return !cluster.Segments(0)[0].EndsWith("0000000001.segment", StringComparison.Ordinal);
        });
        Assert.InRange(cluster.Segments(0).Count, 1, 16);
        Assert.False(File.Exists(cluster.JournalFile(0)), "There is a journal in SQLite, too.");

        var whileItRuns = await CommandLineRun.RunAsync("inspect", cluster.DataFolder(0));
        Assert.True(whileItRuns.ExitCode == 0, whileItRuns.Output + whileItRuns.Error);
        Assert.Contains("segments (", whileItRuns.Output);

        await cluster.StopAsync(0);
        cluster.StartNode(0);
        await AssertAllAsync(cluster, rounds);
        await cluster.StopAsync(0);
        await RecoverAsync(cluster.DataFolder(0), rounds);
    }

    private static async Task RecoverAsync(string survivor, int rounds)
    {
        await using var recovered = TestCluster.Prepare(new TestClusterOptions
        {
            Nodes = 1,
            ClusterId = "recovered",
            Journal = JournalKind.Files,
        });
        var run = await CommandLineRun.RunAsync(
            "recover", survivor, "--config", recovered.Nodes[0].ConfigFile, "--i-accept-data-loss");
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        recovered.StartNode(0);
        await AssertAllAsync(recovered, rounds);
        Assert.NotEmpty(recovered.Segments(0));
    }

    private static Task WriteAllAsync(TestCluster cluster, int round) =>
        Task.WhenAll(Enumerable.Range(0, Keys).Select(key => cluster.SetAsync($"key {key}", ValueOf(round))));

    private static async Task AssertAllAsync(TestCluster cluster, int round)
    {
        var found = await ClusterChecks.ReadAllAsync(cluster);
        Assert.Equal(Keys, found.Count);
        Assert.All(found.Values, value => Assert.Equal(ValueOf(round), value));
    }

    private static string ValueOf(int round) => $"{round} {new string('v', 1000)}";
}
