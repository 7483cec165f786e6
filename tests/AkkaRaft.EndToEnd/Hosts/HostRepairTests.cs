using AkkaRaft.Core;
using AkkaRaft.Testing;
using static AkkaRaft.EndToEnd.Hosts.HostCluster;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>A host replaces damaged files with the data of its peers, while its actor system keeps running.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class HostRepairTests
{
    private const string SetAside = "*.damaged-*";

    // A damaged SQLite file is found before the server starts, and a segment during the replay. With damaged snapshots, the journal's
    // plugin has its files open.
    [Theory]
    [InlineData(Typed, Sqlite, "raft.db")]
    [InlineData(Store, Sqlite, "*.snapshot")]
    [InlineData(Typed, Files, "*.snapshot")]
    [InlineData(Store, Files, "*.segment")]
    public async Task A_host_repairs_itself_only_once_a_majority_has_the_data(string machine, string journal, string damaged)
    {
        await using var cluster = await StoppedClusterAsync(machine, journal, size: 3);
        Damage(cluster.DirectoryOf(0), damaged);

        await Task.WhenAll(cluster.StartAsync(0, WithoutWaiting), cluster.StartAsync(1));
        await Eventually.IsTrueAsync(
            "a to wait", async () => (await cluster.StatusAsync(0)).DownReason?.Contains("waiting to repair") == true);
        await Eventually.IsTrueAsync("b to ask for votes", async () => (await cluster.StatusAsync(1)).Role != RaftRole.Follower);
        Assert.Empty(Directory.GetFileSystemEntries(cluster.DirectoryOf(0), SetAside));

        await cluster.StartAsync(2);
        await cluster.UntilVoterAsync(0);
        Assert.NotEmpty(Directory.GetFileSystemEntries(cluster.DirectoryOf(0), SetAside));

        // This write needs the repaired host, and must land in its new files.
        await cluster.StopAsync(2);
        await cluster.AddAsync(0, "bob");
        Assert.Equal(["ann", "bob"], await cluster.ReadAsync(0));
        var committed = (await cluster.StatusAsync(0)).CommitIndex;
        await cluster.StopAllAsync();
        var report = await cluster.InspectAsync(0);
        Assert.Empty(report.Errors);
        Assert.True(report.LastLogIndex >= committed);
    }

    [Theory]
    [InlineData(Sqlite, "", "-second")]
    [InlineData(Files, "-second", "")]
    public async Task Repairing_one_state_machine_leaves_the_files_of_the_other_alone(string journal, string damaged, string intact)
    {
        await using var cluster = new HostCluster(Store, journal, size: 3) { HasSecond = true };
        await cluster.StartAllAsync();
        await cluster.SecondOf(0).ProposeAsync(new Invite("ann"));
        await Eventually.IsTrueAsync("a to apply", async () => (await SecondStatusAsync(cluster)).LastApplied > LogIndex.Zero);
        await cluster.SecondOf(0).TakeSnapshotAsync(cluster.ContactOf(0));
        await cluster.TakeSnapshotAsync(0);
        await cluster.StopAsync(0);
        Damage(Path.Combine(cluster.DirectoryOf(0) + damaged, "snapshots"), "*.snapshot");

        await cluster.StartAsync(0);

        await cluster.UntilVoterAsync(0);
        await Eventually.IsTrueAsync(
            "second/a to vote", async () => await SecondStatusAsync(cluster) is { DownReason: null, Membership: MembershipStatus.Voter });
        Assert.NotEmpty(Directory.GetFileSystemEntries(cluster.DirectoryOf(0) + damaged, SetAside));
        Assert.Empty(Directory.GetFileSystemEntries(cluster.DirectoryOf(0) + intact, SetAside));
        Assert.Equal(["ann"], await cluster.SecondOf(0).QueryAsync(new ListGuests()));
    }

    [Fact]
    public async Task A_host_that_finds_its_peers_through_the_Akka_cluster_repairs_a_deleted_journal()
    {
        await using var cluster = new HostCluster(Typed, Files, size: 3);
        cluster.Hocon = host => $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{cluster.MemberPorts[host]}} }
            akka.cluster { roles = [raft], seed-nodes = ["{{cluster.ContactOf(0)}}"], retry-unsuccessful-join-after = 1s }
            akka.cluster { seed-node-timeout = 1s, gossip-interval = 200ms, leader-actions-interval = 200ms }
            """;
        await cluster.StartAllAsync(Discover);
        await cluster.AddAsync(0, "ann");
        await cluster.StopAsync(2);
        Directory.Delete(Path.Combine(cluster.DirectoryOf(2), "file-journal"), recursive: true);

        await cluster.StartAsync(2, Discover);

        await cluster.UntilVoterAsync(2);
        Assert.NotEmpty(Directory.GetFiles(cluster.DirectoryOf(2), SetAside));

        static void Discover(RaftServerOptions raft)
        {
            raft.Discovery = MemberDiscovery.Cluster;
            raft.Members.Clear();
            raft.AddMembers("a,b,c");
        }
    }

    [Theory]
    [InlineData("raft.db")]
    [InlineData("*.snapshot")]
    public async Task A_host_keeps_its_files_if_the_others_are_not_a_majority(string damaged)
    {
        await using var cluster = await StoppedClusterAsync(Typed, Sqlite, size: 2);
        Damage(cluster.DirectoryOf(0), damaged);

        Assert.Contains("damaged", await cluster.RefusalAsync(0, raft => raft.Repair = true));
        Assert.Empty(Directory.GetFileSystemEntries(cluster.DirectoryOf(0), SetAside));
    }

    private static Task<RaftStatus> SecondStatusAsync(HostCluster cluster) => cluster.SecondOf(0).StatusAsync(cluster.ContactOf(0));

    private static void WithoutWaiting(RaftServerOptions raft) => raft.StartTimeout = TimeSpan.FromMilliseconds(1);

    private static async Task<HostCluster> StoppedClusterAsync(string machine, string journal, int size)
    {
        var cluster = new HostCluster(machine, journal, size);
        await cluster.StartAllAsync();
        await cluster.AddAsync(0, "ann");
        await cluster.TakeSnapshotAsync(0);
        await cluster.StopAllAsync();
        return cluster;
    }

    private static void Damage(string directory, string pattern)
    {
        var files = Directory.GetFiles(directory, pattern, SearchOption.AllDirectories);
        Assert.NotEmpty(files);

        // With its write-ahead log, SQLite would not read the damaged page.
        Array.ForEach(Directory.GetFiles(directory, $"{pattern}-wal"), File.Delete);
        foreach (var path in files)
        {
            using var file = File.OpenWrite(path);
            file.Position = 16;
            file.Write("not what was written"u8);
        }
    }
}
