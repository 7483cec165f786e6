using System.Text;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Data;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Nodes whose disks are lost, damaged or swapped: acknowledged writes survive, or the cluster stops and says why.</summary>
[Trait("Lane", "nightly-lost-disks")]
public sealed class LostDisksTests
{
    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task A_rolling_restart_without_volumes_that_waits_for_readiness_loses_nothing(string journal)
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Journal = JournalKinds.Parse(journal) });
        var ports = cluster.ServeHttp();
        StartAll(cluster);
        await using var writers = new Writers(cluster, clients: 2);
        await writers.MoreAcknowledgementsAsync(50);
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(20) };
        foreach (var (node, port) in ports.Index())
        {
            await cluster.LoseDiskAsync(node);
            await Eventually.IsTrueAsync($"{cluster.Nodes[node].Name} to be ready", () => IsReadyAsync(http, port));
            Assert.Equal(MembershipStatus.Voter, (await cluster.Client.StatusAsync(cluster.Nodes[node].Contact)).Membership);
        }

        await writers.MoreAcknowledgementsAsync(50);
        await writers.StopAsync();
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task Two_disks_lost_at_once_stop_the_cluster_and_recover_continues_from_the_third(string journal)
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { Journal = JournalKinds.Parse(journal) });
        await cluster.SetAsync("k", "kept");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        await cluster.KillAllAsync();
        Directory.Delete(cluster.DataFolder(0), recursive: true);
        Directory.Delete(cluster.DataFolder(1), recursive: true);
        StartAll(cluster);

        var status = await Eventually.GetAsync("`status` to say what was lost", async () =>
            await CommandLineRun.RunAsync(["status", "--json", "--contact", .. cluster.Contacts.Select(ContactPoint.ShortName)]) is var run
                && run.Output.Contains("node1, node2 lost their data", StringComparison.Ordinal) ? run.Output : null);
        Assert.Contains("node3 up to entry", status);
        Assert.Contains("akkaraft recover", status);

        await cluster.KillAllAsync();
        var survivor = Path.Combine(cluster.Folder, "survivor");
        Directory.Move(cluster.DataFolder(2), survivor);
        var recovered = await CommandLineRun.RunAsync("recover", survivor, "--config", cluster.Nodes[2].ConfigFile, "--i-accept-data-loss");
        Assert.True(recovered.ExitCode == 0, recovered.Output + recovered.Error);
        StartAll(cluster);
        Assert.Equal("kept", (await cluster.Session.KeyValue.GetAsync("k"))!.Value.Text);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task A_node_that_was_formed_alone_keeps_its_writes_when_the_others_start(string journal)
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Journal = JournalKinds.Parse(journal) });
        var file = cluster.Nodes[0].ConfigFile;
        var listed = await File.ReadAllTextAsync(file);
        await File.WriteAllTextAsync(file, $"{listed}\nakka-raft.members = [{{ id = node1, address = \"{cluster.Nodes[0].Contact}\" }}]\n");
        cluster.StartNode(0);
        await cluster.SetAsync("k", "kept");
        await cluster.StopAsync(0);
        await File.WriteAllTextAsync(file, listed);
        StartAll(cluster);

        await Eventually.IsTrueAsync("the others to find its cluster", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[1].Contact) is { Formation: { } waits }
                && waits.Found.Count == 1 && waits.Found[0].Member.Value == "node1");
        Assert.Equal("kept", (await cluster.Session.KeyValue.GetAsync("k"))!.Value.Text);
    }

    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task Members_with_data_of_two_clusters_refuse_each_other_and_name_who_has_which(string journal)
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { Journal = JournalKinds.Parse(journal) });
        await cluster.SetAsync("k", "old");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        await cluster.KillAllAsync();
        var old = Path.Combine(cluster.Folder, "old");
        Directory.Move(cluster.DataFolder(2), old);
        Directory.Delete(cluster.DataFolder(0), recursive: true);
        Directory.Delete(cluster.DataFolder(1), recursive: true);
        StartAll(cluster);

        // The client that has written to the old cluster refuses this one.
        await using var session = cluster.StartSession(Eventually.Timeout);
        await session.KeyValue.SetAsync("k", "new");
        await cluster.KillAsync(2);
        Directory.Delete(cluster.DataFolder(2), recursive: true);
        Directory.Move(old, cluster.DataFolder(2));
        var before = await InspectionOfAsync(cluster, 2);
        cluster.StartNode(2);

        foreach (var (node, other) in new[] { (2, "node1"), (0, "node3") })
        {
            await Eventually.IsTrueAsync($"node{node + 1} to name {other}", async () =>
                await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[node].Contact) is { } status
                    && status.OtherHistories.Any(found => found.Member.Value == other));
        }

        var report = Node.Connection.StatusReport.ToJson(await Task.WhenAll(cluster.Nodes.Select(
            async node => new Node.Connection.NodeReport(node.Contact, node.Name, await cluster.Client.StatusAsync(node.Contact)))));
        Assert.Matches(@"its cluster history \(\w+\) differs from that of node3 \(\w+\).*choose one history", report);
        Assert.DoesNotContain("\"answering\":3", report);
        await session.KeyValue.SetAsync("k", "newer");
        await cluster.KillAsync(2);
        Assert.Equal(before, await InspectionOfAsync(cluster, 2));
    }

    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task A_member_with_a_damaged_journal_repairs_itself_and_deletes_nothing(string journal)
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { Journal = JournalKinds.Parse(journal) });
        await FillAsync(cluster);
        await cluster.KillAsync(0);
        var damaged = Damage(cluster);
        cluster.StartNode(0);

        await Eventually.IsTrueAsync("the damaged member to vote again", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact)
                is { DownReason: null, Membership: MembershipStatus.Voter });
        await cluster.SetAsync("after", "the damage");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        Assert.Contains(
            Directory.EnumerateFiles(cluster.DataFolder(0), "*", SearchOption.AllDirectories),
            file => file.Contains(".damaged-", StringComparison.Ordinal) && File.ReadAllBytes(file).AsSpan().SequenceEqual(damaged));
    }

    [Fact]
    public async Task A_damaged_member_keeps_everything_while_no_majority_has_the_data()
    {
        await using var cluster = TestCluster.Start();
        await FillAsync(cluster);
        await cluster.KillAllAsync();
        var damaged = Damage(cluster);
        cluster.StartNode(0);
        cluster.StartNode(1);

        var status = await Eventually.GetAsync("the member to say that it is damaged", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact) is { DownReason: not null } status ? status : null);
        Assert.Contains("damaged", status.DownReason);
        Assert.Equal(Term.Zero, status.Term);
        Assert.Equal(damaged, await File.ReadAllBytesAsync(JournalFile(cluster)));

        cluster.StartNode(2);
        await Eventually.IsTrueAsync("the member to repair itself", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact)
                is { DownReason: null, Membership: MembershipStatus.Voter });
        Assert.Equal("value 10", (await cluster.Session.KeyValue.GetAsync("key 10"))!.Value.Text);
    }

    [Theory]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task A_backup_restored_on_the_last_member_wins_over_empty_members_and_survives_a_failover(string journal)
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions { Journal = JournalKinds.Parse(journal) });
        await cluster.SetAsync("k", "kept");
        var file = Path.Combine(cluster.Folder, "backup");
        Assert.Equal(0, (await CommandLineRun.RunAsync(["backup", file, "--timeout", "50", "--contact", .. cluster.Contacts])).ExitCode);
        await cluster.KillAllAsync();
        for (var node = 0; node < 3; node++)
        {
            Directory.Delete(cluster.DataFolder(node), recursive: true);
        }

        cluster.StartNode(0);
        cluster.StartNode(1);
        Assert.Equal(0, (await CommandLineRun.RunAsync("restore", file, "--config", cluster.Nodes[2].ConfigFile)).ExitCode);
        cluster.StartNode(2);
        await UntilVoterAsync(cluster, 0);
        await UntilVoterAsync(cluster, 1);
        await cluster.SetAsync("after", "the restore");
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        await cluster.KillAsync(2);

        var found = await ClusterChecks.ReadAllAsync(cluster);
        Assert.Equal(("kept", "the restore"), (found["k"], found["after"]));
    }

    [Fact]
    public async Task A_member_with_damaged_snapshots_repairs_itself_unless_repair_is_off()
    {
        await using var cluster = TestCluster.Start(overrides: "akka-raft.repair = off");
        await FillAsync(cluster);
        await cluster.Client.TakeSnapshotAsync(cluster.Nodes[0].Contact);
        await cluster.StopAsync(0);
        var snapshot = Directory.GetFiles(Path.Combine(cluster.DataFolder(0), "snapshots"), "*.snapshot").Single();
        await File.WriteAllTextAsync(snapshot, "damaged");
        cluster.StartNode(0);

        await Eventually.IsTrueAsync("the member to say what to do", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact) is { DownReason: { } why }
                && why.Contains("may hold the only copy", StringComparison.Ordinal));
        await cluster.StopAsync(0);
        Assert.DoesNotContain("repair itself", cluster.LastLines(0));
        Assert.True(File.Exists(snapshot));

        await File.AppendAllTextAsync(cluster.Nodes[0].ConfigFile, "akka-raft.repair = on\n");
        cluster.StartNode(0);
        await UntilVoterAsync(cluster, 0);
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
        Assert.Single(Directory.GetDirectories(cluster.DataFolder(0), "snapshots.damaged-*"));
    }

    private static Task UntilVoterAsync(TestCluster cluster, int node) => Eventually.IsTrueAsync($"node{node + 1} to vote", async () =>
        await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[node].Contact)
            is { DownReason: null, Membership: MembershipStatus.Voter });

    private static async Task FillAsync(TestCluster cluster)
    {
        for (var i = 0; i < 20; i++)
        {
            await cluster.SetAsync($"key {i}", $"value {i}");
        }

        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    private static void StartAll(TestCluster cluster)
    {
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            cluster.StartNode(node);
        }
    }

    private static async Task<bool> IsReadyAsync(HttpClient http, int port)
    {
        try
        {
            using var answer = await http.GetAsync($"http://127.0.0.1:{port}/readyz");
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            // The node does not listen yet.
            return false;
        }
    }

    private static async Task<(LogIndex Last, Term Term)> InspectionOfAsync(TestCluster cluster, int node)
    {
        var state = (await DataDirectoryInspection.OfAsync(cluster.DataFolder(node))).Journal.State;
        return (state.LastIndex, state.CurrentTerm);
    }

    private static string JournalFile(TestCluster cluster) =>
        File.Exists(cluster.JournalFile(0)) ? cluster.JournalFile(0) : cluster.Segments(0)[0];

    /// <summary>Flips a bit in the middle of the first node's journal.</summary>
    /// <returns>The damaged file.</returns>
    private static byte[] Damage(TestCluster cluster)
    {
        if (File.Exists(cluster.JournalFile(0)))
        {
            Disks.NodeData.Execute(cluster.DataFolder(0), "PRAGMA wal_checkpoint(TRUNCATE)");
        }

        var file = JournalFile(cluster);
        var bytes = File.ReadAllBytes(file);
        var at = bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes("value 10"));
        Assert.True(at > 0, "The journal does not have the value.");
        bytes[at] ^= 4;
        File.WriteAllBytes(file, bytes);
        return bytes;
    }
}
