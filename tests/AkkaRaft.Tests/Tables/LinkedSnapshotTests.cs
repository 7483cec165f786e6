using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Tables;

namespace AkkaRaft.Tests.Tables;

/// <summary>The files of on-disk state, and what a server does if they have changed since it wrote them.</summary>
[Trait("Lane", "nightly-tables")]
public sealed class LinkedSnapshotTests : ShelfKit
{
    private const int Rows = 2000;

    private readonly HashSet<ServerId> _inMemory = [];

    [Fact]
    public async Task A_snapshot_shares_the_files_of_the_one_before_and_old_folders_are_deleted()
    {
        await Fill(0, Rows);
        await Snapshot(Node1);
        var first = new FileInfo(LargestFile(Node1));

        await CompactLogs(Node1);

        Assert.Equal(2, FoldersOf(Node1).Length);
        Assert.False(File.Exists(first.FullName));
        Assert.Equal(first.Name, Path.GetFileName(LargestFile(Node1)));
        Assert.All(Directory.GetFiles(SnapshotFolder(Node1), "*.snapshot"), file => Assert.InRange(new FileInfo(file).Length, 1, 2000));
        Assert.Single(WorkFolder.AllIn(SnapshotFolder(Node1)));
    }

    /// <summary>dragonboat #156 and #369 accepted a state that was older than the log.</summary>
    [Theory]
    [InlineData("*.sst", "missing")]
    [InlineData("*.sst", "shortened")]
    [InlineData("*.sst", "foreign")]
    [InlineData("*.sst", "overwritten")]
    [InlineData("MANIFEST-*", "missing")]
    [InlineData("MANIFEST-*", "shortened")]
    [InlineData("MANIFEST-*", "foreign")]
    [InlineData("MANIFEST-*", "overwritten")]
    [InlineData("CURRENT", "missing")]
    [InlineData("CURRENT", "overwritten")]
    [InlineData("OPTIONS-*", "overwritten")]
    public async Task A_server_with_a_wrong_file_in_both_snapshots_gives_no_answer_and_stays_down(string pattern, string fault)
    {
        await Elect(Node1);
        await Fill(0, Rows);
        await CompactLogs(Servers);
        await Crash(Node3);
        foreach (var (folder, other) in FoldersOf(Node3).Zip(FoldersOf(Node2)))
        {
            Damage(Largest(folder, pattern), fault, Largest(other, pattern));
        }

        await Restart(Node3);

        Assert.Equal(Rows, await Await(Client.ProposeAsync(new CountCarelessly())));
        await Await(() => Status(Node3).DownReason?.Contains(DataDamagedException.Advice) == true, "node3 to find the damage");
        Assert.Contains(FoldersOf(Node3)[^1], Status(Node3).DownReason);
    }

    [Fact]
    public async Task Damage_in_a_file_of_only_the_newer_snapshot_costs_a_longer_replay()
    {
        await Fill(0, 10);
        await Snapshot(Node3);
        await Fill(0, Rows);
        await Snapshot(Node3);
        var damaged = Status(Node3).SnapshotIndex;
        Damage(LargestFile(Node3), "overwritten");

        Assert.Equal(Rows, await Await(Client.ProposeAsync(new CountCarelessly())));

        await Await(() => Status(Node3) is { DownReason: null } status && status.SnapshotIndex < damaged, "node3 to fall back");
        await AssertRowsEverywhere(Rows);
    }

    [Fact]
    public async Task A_backup_finds_damage_in_rows_that_no_command_reads()
    {
        await Elect(Node1);
        await Fill(0, Rows);
        await CompactLogs(Servers);
        Damage(LargestFile(Node3), "overwritten");

        var backup = Client.BackupAsync(Stream.Null, AddressOf(Node3));

        await Await(() => Status(Node3).DownReason?.Contains(DataDamagedException.Advice) == true, "node3 to find the damage");
        await Await(() => backup.IsCompleted, "the backup to fail", TimeSpan.FromMinutes(2));
        await Assert.ThrowsAnyAsync<RaftRequestException>(() => backup);
    }

    [Fact]
    public async Task A_leader_that_finds_damage_while_it_sends_leaves_the_transfer_to_another()
    {
        await LeaveNode3BehindAsync();
        Damage(LargestFile(Node1), "overwritten");

        await Restart(Node3);

        await Await(() => Status(Node1).DownReason?.Contains(DataDamagedException.Advice) == true, "node1 to stop");
        Assert.Equal(Rows, await QueryOn(Node3, new CountRows()));
    }

    [Fact]
    public async Task A_transfer_that_begins_again_leaves_no_folder_behind()
    {
        await LeaveNode3BehindAsync();
        var rule = Network.Drop<InstallSnapshot>(when: chunk => chunk.Offset > 100_000);
        await Restart(Node3);
        await Await(() => Status(Node1).Progress.Any(member => member.InstalledBytes > 100_000), "half of the transfer");

        await Crash(Node3);
        Network.Heal(rule);
        await Restart(Node3);

        await AssertRowsEverywhere(Rows);
        Assert.Single(FoldersOf(Node3));
        Assert.Single(WorkFolder.AllIn(SnapshotFolder(Node3)));
    }

    [Fact]
    public async Task A_start_deletes_only_its_own_folders()
    {
        await Fill(0, 10);
        await Crash(Node3);
        string[] names = ["customer.rows", "home.work", $"{7:d19}-1-0123abcd.rows", $"{Guid.NewGuid():n}.work.tmp"];
        var folders = names.Select(name => Directory.CreateDirectory(Path.Combine(SnapshotFolder(Node3), name)).FullName).ToList();

        await Restart(Node3);

        await AssertRowsEverywhere(10);
        Assert.Equal([true, true, false, false], folders.Select(Directory.Exists));
    }

    [Fact]
    public async Task A_server_that_has_its_rows_on_disk_refuses_to_start_in_memory()
    {
        await Fill(0, 10);
        await Snapshot(Node3);
        await Crash(Node3);
        _inMemory.Add(Node3);

        await Restart(Node3);

        await Await(
            () => Status(Node3).DownReason?.StartsWith("UseStateOnDisk is not called", StringComparison.Ordinal) == true, "a refusal");
        Assert.Single(FoldersOf(Node3));
    }

    [Fact]
    public async Task A_follower_in_memory_says_why_it_cannot_take_a_linked_snapshot()
    {
        _inMemory.Add(Node3);
        await LeaveNode3BehindAsync();

        await Restart(Node3);

        await Await(() => Status(Node3).Problems.Any(each => each.Description.Contains("Call UseStateOnDisk on all")), "the problem");
    }

    [Fact]
    public async Task A_server_moves_its_rows_from_memory_to_disk_with_a_restart()
    {
        _inMemory.UnionWith(Servers);
        await Fill(0, Rows);
        await CompactLogs(Servers);
        _inMemory.Clear();

        await RestartAll();

        await Await(() => Servers.All(server => FoldersOf(server).Length == 1), "linked snapshots");
        await AssertRowsEverywhere(Rows);
    }

    private protected override RaftSettings Adjust(RaftSettings settings)
    {
        var withSmallChunks = settings with { Protocol = settings.Protocol with { SnapshotChunkBytes = 5000 } };
        return _inMemory.Contains(settings.ServerId) ? withSmallChunks : withSmallChunks.WithStateOnDisk();
    }

    private static string Largest(string folder, string pattern) =>
        Directory.GetFiles(folder, pattern).MaxBy(file => new FileInfo(file).Length)!;

    /// <summary>Changes a file in place, so that all of its links change.</summary>
    private static void Damage(string path, string fault, string? foreign = null)
    {
        if (fault == "missing")
        {
            File.Delete(path);
            return;
        }

        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        switch (fault)
        {
            case "shortened":
                file.SetLength(file.Length - 7);
                break;
            case "foreign":
                // The other server's file has the same rows. It keeps the size, so that only its content can give it away.
                var length = file.Length;
                file.Write(File.ReadAllBytes(foreign!));
                file.SetLength(length);
                break;
            default:
                file.Position = file.Length / 2;
                file.Write("####"u8);
                break;
        }
    }

    private string[] FoldersOf(ServerId server) =>
        [.. Directory.GetDirectories(SnapshotFolder(server), "*.rows").Order(StringComparer.Ordinal)];

    private string LargestFile(ServerId server) => Largest(FoldersOf(server)[^1], "*.sst");

    private async Task LeaveNode3BehindAsync()
    {
        await Elect(Node1);
        await Put(1, "one");
        await AwaitConvergence();
        await Crash(Node3);
        await Fill(0, Rows);
        await CompactLogs(Node1, Node2);
    }
}
