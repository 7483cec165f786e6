using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>A client outlives its cluster, and other data appears at the same addresses.</summary>
[Trait("Lane", "nightly-lost-disks")]
public sealed class ReplacedClusterTests
{
    [Fact]
    public async Task A_client_refuses_an_empty_cluster_and_its_backup_but_follows_each_restore_and_recovery_of_its_own()
    {
        await using var cluster = TestCluster.Start(overrides: "akka-raft { snapshot-entries = 20 }");
        var store = cluster.Session.KeyValue;
        var revision = (await store.SetAsync("balance", "100")).Revision;
        await using var idle = cluster.StartSession(Eventually.Timeout);
        Assert.Equal("100", (await idle.KeyValue.GetAsync("balance"))!.Value);
        var watch = store.WatchAsync("", revision + 1).FirstAsync().AsTask();
        var own = await BackUpAsync(cluster, "own");

        await ReplaceAsync(cluster);
        await AssertRefusedAsync(store.GetAsync("balance"));
        await AssertRefusedAsync(watch.WaitAsync(Eventually.Timeout));
        var write = await Assert.ThrowsAsync<ProposalRejectedException>(() => store.GrantLeaseAsync(TimeSpan.FromMinutes(1)));
        Assert.Equal(RejectionReason.WrongCluster, write.Reason);

        // The error's advice: a new process uses the cluster as it is.
        await RunAsync(["set", "balance", "1", "--timeout", "60", "--contact", .. cluster.Contacts]);
        await ReplaceAsync(cluster, "restore", await BackUpAsync(cluster, "unrelated"));
        await AssertRefusedAsync(store.GetAsync("balance"));

        await ReplaceAsync(cluster, "restore", own);
        Assert.Equal("100", (await store.GetAsync("balance"))!.Value);
        for (var balance = 101; balance <= 200; balance++)
        {
            await cluster.SetAsync("balance", $"{balance}");
        }

        // The entry that names the origin is in a snapshot by now.
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        await cluster.KillAllAsync();
        var survivor = Path.Combine(cluster.Folder, "survivor");
        Directory.Move(cluster.DataFolder(0), survivor);
        Directory.CreateDirectory(cluster.DataFolder(0));
        await ReplaceAsync(cluster, "recover", survivor, "--i-accept-data-loss");
        Assert.Equal("200", (await store.GetAsync("balance"))!.Value);
        Assert.Equal("200", (await idle.KeyValue.GetAsync("balance"))!.Value);

        await ReplaceAsync(cluster, "restore", own);
        Assert.Equal("100", (await store.GetAsync("balance"))!.Value);
    }

    private static async Task AssertRefusedAsync(Task read)
    {
        var failure = await Assert.ThrowsAsync<QueryFailedException>(() => read);
        Assert.Equal((RejectionReason.WrongCluster, true), (failure.Reason, failure.IsFinal));
    }

    private static async Task<string> BackUpAsync(TestCluster cluster, string name)
    {
        var file = Path.Combine(cluster.Folder, $"{name}.backup");
        await RunAsync(["backup", file, "--timeout", "60", "--contact", .. cluster.Contacts]);
        return file;
    }

    /// <summary>Starts all nodes with empty directories, after a command has filled the first one, if there is a command.</summary>
    private static async Task ReplaceAsync(TestCluster cluster, params string[] command)
    {
        await cluster.KillAllAsync();
        var nodes = Enumerable.Range(0, cluster.Nodes.Count).ToList();
        nodes.ForEach(node => Directory.Delete(cluster.DataFolder(node), recursive: true));
        if (command.Length > 0)
        {
            await RunAsync([.. command, "--config", cluster.Nodes[0].ConfigFile]);
        }

        nodes.ForEach(node => cluster.StartNode(node));
    }

    private static async Task RunAsync(string[] arguments)
    {
        var run = await CommandLineRun.RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
    }
}
