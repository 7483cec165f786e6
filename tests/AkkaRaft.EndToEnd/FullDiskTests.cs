using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Disks that fill up: nothing is lost, the problem is reported, and no restart is needed.</summary>
public sealed class FullDiskTests
{
    [FactWith(SystemPackage.Mount)]
    [Trait("Lane", "nightly-power-loss")]
    public void A_full_disk_is_not_reported_as_a_directory_in_use()
    {
        using var disk = new SmallDisk();
        disk.Fill(leaveBytes: 0);
        Assert.Contains("cannot be written: No space left", Assert.Throws<RaftJournalException>(Open).Message);

        disk.Empty();
        using var first = Open();
        Assert.Contains("is in use", Assert.Throws<RaftJournalException>(Open).Message);

        DataDirectory Open() => Directories.Lock(disk.Path, "test", "node1");
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task Full_disks_refuse_writes_but_serve_reads_and_recover_when_space_is_freed()
    {
        using var disk = new SmallDisk();
        await using var cluster = StartOn(disk, nodes: 3, minFreeBytes: disk.MinFreeBytes);
        await cluster.SetAsync("colour", "blue");

        disk.Fill(disk.MinFreeBytes / 2);
        await Eventually.IsTrueAsync("all nodes to say that their disks are full", async () =>
        {
            var statuses = await Task.WhenAll(cluster.Nodes.Select(node => ClusterChecks.TryStatusAsync(cluster, node.Contact)));
            return statuses.All(status => status is { IsDiskFull: true });
        });
        await using (var hasty = ClusterConnection.Start(cluster.Contacts, TimeSpan.FromSeconds(1)))
        {
            await Eventually.IsTrueAsync("a write to be refused for that reason", async () =>
            {
                var write = hasty.KeyValue.SetAsync("colour", "red");
                return (await Assert.ThrowsAsync<ProposalRejectedException>(() => write)).Reason == RejectionReason.DiskFull;
            });
        }

        Assert.Equal("blue", (await cluster.Session.KeyValue.GetAsync("colour"))?.Value);

        disk.Empty();
        await Eventually.IsTrueAsync("a write to be accepted again", async () =>
        {
            try
            {
                await cluster.Session.KeyValue.SetAsync("colour", "green");
                return true;
            }
            catch (RaftRequestException)
            {
                return false;
            }
        });
        await ClusterChecks.AssertNodesAgreeAsync(cluster);
    }

    [TheoryWith(SystemPackage.Mount)]
    [Trait("Lane", "nightly-power-loss")]
    [InlineData("sqlite")]
    [InlineData("file-journal")]
    public async Task A_journal_that_runs_out_of_disk_space_recovers_when_there_is_room(string journal)
    {
        using var disk = new SmallDisk();
        await using var cluster = StartOn(disk, nodes: 1, minFreeBytes: 1024 * 1024, JournalKinds.Parse(journal));
        await using var writers = new Writers(cluster, clients: 2);
        await writers.MoreAcknowledgementsAsync(50);

        // Fill the disk to the last byte under load, so that a write is likely to come before the next check of free space.
        disk.Fill(leaveBytes: 0);
        await Eventually.IsTrueAsync("the node to say that its disk is full", async () =>
            await ClusterChecks.TryStatusAsync(cluster, cluster.Nodes[0].Contact) is { } status
            && (status.IsDiskFull || status.DownReason?.Contains("disk is full", StringComparison.Ordinal) == true));
        Assert.True(cluster.IsRunning(0), cluster.LastLines(0));

        disk.Empty();
        await writers.MoreAcknowledgementsAsync(50);
        await writers.StopAsync();
        await ClusterChecks.AssertNothingLostAndNothingInventedAsync(cluster, writers);
    }

    [FactWith(SystemPackage.Mount)]
    [Trait("Lane", "nightly-power-loss")]
    public async Task A_file_journal_with_large_segments_starts_on_a_nearly_full_disk()
    {
        using var disk = new SmallDisk();
        await using var cluster = StartOn(
            disk, nodes: 1, minFreeBytes: 0, JournalKind.Files, "akka.persistence.journal.file-journal.segment-size = 32MiB");
        await cluster.SetAsync("colour", "blue");
        await cluster.KillAsync(0);
        disk.Fill(leaveBytes: 8 * 1024 * 1024);

        cluster.StartNode(0);

        Assert.Equal("blue", (await cluster.Session.KeyValue.GetAsync("colour"))?.Value);
        await cluster.SetAsync("colour", "red");
    }

    private static TestCluster StartOn(SmallDisk disk, int nodes, long minFreeBytes, JournalKind journal = JournalKind.Sqlite, string overrides = "") =>
        TestCluster.Start(new TestClusterOptions
        {
            Journal = journal,
            Nodes = nodes,
            Folder = disk.Path,
            Overrides = $"akka-raft.min-free-disk = {minFreeBytes}b\n{overrides}",
        });
}
