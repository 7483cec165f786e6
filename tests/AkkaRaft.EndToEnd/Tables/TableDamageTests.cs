using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>A damaged or full engine fails no command, gives no wrong answer, and causes no loop of crashes (etcd #15498).</summary>
[Trait("Lane", "nightly-tables")]
public sealed class TableDamageTests
{
    private const string SetAside = "*.damaged-*";

    [Fact]
    public async Task A_running_leader_with_a_damaged_table_file_is_repaired_in_the_same_process()
    {
        await using var cluster = new WarehouseCluster(size: 3, "snapshot-entries = 0");
        await FillAsync(cluster);
        Overwrite(LargestIn(cluster.SnapshotsOf(0), "*.sst"));

        var inventory = await Warehouse.InventoryAsync(cluster.Client);
        await cluster.StepUntilAsync("a repair", () => Task.FromResult(Directory.GetDirectories(cluster.DirectoryOf(0), SetAside) is [_]));

        Assert.Equal(Warehouse.InMemoryAfter([new(2000), WarehouseCluster.SmallStep, WarehouseCluster.SmallStep]), inventory);
        Assert.Contains("block checksum mismatch", cluster[0].Output);
        await cluster.UntilAsync(0, "to vote again", status => status is { DownReason: null, Membership: MembershipStatus.Voter });
        cluster.Kill(1);
        await cluster.StepAsync(3);
        await cluster.AssertRowsAsync(0, 2);
    }

    [Fact]
    public async Task Damage_in_each_other_kind_of_file_is_found_by_inspect_and_repaired_at_the_start()
    {
        await using var cluster = new WarehouseCluster(size: 3, "snapshot-entries = 0");
        await FillAsync(cluster);
        foreach (var pattern in new[] { "MANIFEST-*", "OPTIONS-*", "CURRENT", "*.snapshot" })
        {
            await TakeSnapshotsAsync(cluster);
            cluster.Kill(2);
            Assert.Contains(" rows, from cluster", (await CommandLineRun.RunAsync("inspect", cluster.DirectoryOf(2))).AssertSucceeded());
            Array.ForEach(Directory.GetFiles(cluster.SnapshotsOf(2), pattern, SearchOption.AllDirectories), Overwrite);
            Assert.Contains("DAMAGED", (await CommandLineRun.RunAsync("inspect", cluster.DirectoryOf(2))).Output);

            await cluster.Start(2).PrintsAsync("will repair itself");

            await cluster.UntilAsync(2, "to vote again", status => status is { DownReason: null, Membership: MembershipStatus.Voter });
            await cluster.AssertRowsAsync(2);
        }
    }

    /// <summary>If the leader stopped at once, the other voter would be alone, and could help neither of them.</summary>
    [Fact]
    public async Task A_leader_that_finds_damage_while_it_fills_an_empty_member_stays_until_that_member_votes()
    {
        await using var cluster = new WarehouseCluster(size: 3, "snapshot-entries = 0");
        await FillAsync(cluster);
        cluster.Kill(2);
        Directory.Delete(cluster.DirectoryOf(2), recursive: true);
        Overwrite(LargestIn(cluster.SnapshotsOf(0), "*.sst"));

        cluster.Start(2);

        await cluster[0].PrintsAsync("will repair itself");
        await cluster.UntilAsync(0, "to vote again", status => status is { DownReason: null, Membership: MembershipStatus.Voter });
        await cluster.AssertRowsAsync(0, 1, 2);
    }

    [FactWith(SystemPackage.Mount)]
    public async Task Three_full_disks_skip_no_command()
    {
        using var disk = new SmallDisk();
        await using var cluster = new WarehouseCluster(size: 3, "snapshot-entries = 0, min-free-disk = 0");

        // The journals are on another disk, and the servers do not watch the free space. So the engine hits the full disk.
        cluster.Adjust = options => options with { SnapshotDirectory = Path.Combine(disk.Path, options.Id) };
        await FillAsync(cluster);
        disk.Fill(leaveBytes: 0);

        var steps = cluster.StepAsync(6, new Warehouse.Step(NewRows: 2000));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => cluster[node].PrintsAsync("No space left on device")));
        disk.Empty();

        await steps;
        await cluster.AssertRowsAsync(0, 1, 2);
        Assert.Empty(Directory.GetFileSystemEntries(disk.Path, SetAside));
    }

    [FactWith(SystemPackage.Mount)]
    public async Task A_server_watches_the_disk_of_its_rows_too()
    {
        using var disk = new SmallDisk();
        await using var cluster = new WarehouseCluster(size: 1, $"min-free-disk = {disk.MinFreeBytes}");
        cluster.Adjust = options => options with { SnapshotDirectory = disk.Path };
        await cluster.StartAllAsync();

        disk.Fill(leaveBytes: disk.MinFreeBytes / 2);

        await cluster.UntilAsync(0, "to report its full disk", status => status.IsDiskFull);
    }

    [FactWith(SystemPackage.Strace)]
    public async Task A_server_starts_again_on_a_file_system_without_hard_links()
    {
        string[] withoutLinks =
        [
            "strace", "-D", "-f", "-qq", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=link,linkat",
            "-e", "inject=link,linkat:error=EOPNOTSUPP",
        ];
        await using var cluster = new WarehouseCluster(size: 1, "snapshot-entries = 10");
        cluster.Start(0, withoutLinks);
        await cluster.StartAllAsync();
        await cluster.StepUntilAsync("two snapshots", async () => await cluster.StatusAsync(0) is { CompactedIndex.Value: > 0 });

        cluster.Start(0, withoutLinks);

        await cluster.AssertRowsAsync(0);
    }

    private static async Task FillAsync(WarehouseCluster cluster)
    {
        await cluster.StartAllAsync();
        await cluster.StepAsync(1, new Warehouse.Step(NewRows: 2000));
        await TakeSnapshotsAsync(cluster);
    }

    /// <summary>Leaves each member with two snapshots, and without the log before them.</summary>
    private static async Task TakeSnapshotsAsync(WarehouseCluster cluster)
    {
        for (var round = 0; round < 2; round++)
        {
            await cluster.StepAsync(1);
            var index = (await cluster.StatusAsync(0))!.CommitIndex;
            for (var node = 0; node < 3; node++)
            {
                await cluster.UntilAsync(node, "to catch up", status => status.LastApplied >= index);
                await cluster.Client.TakeSnapshotAsync(cluster.ContactOf(node));
            }
        }
    }

    private static string LargestIn(string folder, string pattern) =>
        Directory.GetFiles(folder, pattern, SearchOption.AllDirectories).MaxBy(file => new FileInfo(file).Length)!;

    /// <summary>Changes a file in place, so that all of its hard links change.</summary>
    private static void Overwrite(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.Position = file.Length / 2;
        file.Write("####"u8);
    }
}
