using System.Collections.Concurrent;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>The syncs of one kind of file fail, while all others work. <see cref="SyncTests"/> covers the journal's writes.</summary>
[Trait("Lane", "nightly-power-loss")]
public sealed class FailedSyncTests
{
    private const string Why = "cannot be synced to disk: Input/output error";
    private const string Fail = "error=EIO";

    private readonly ConcurrentQueue<string> _log = new();

    // Snapshots.

    [TheoryWith(SystemPackage.Strace)]
    [InlineData("file")]
    [InlineData("folder")]
    public async Task A_snapshot_that_is_not_durable_fails_and_replaces_nothing(string failing)
    {
        await using var cluster = await StartAsync();
        var folder = Path.Combine(cluster.DataFolder(0), "snapshots");
        (await RunAsync(cluster, "snapshot", "take")).AssertSucceeded();
        var before = await cluster.Client.StatusAsync(cluster.Contacts[0]);
        var files = Directory.GetFiles(folder);
        await cluster.SetAsync("shape", "round");

        await using (await SyscallTrace.StartAsync(cluster.ProcessId(0), Fail, failing == "file" ? NewSnapshotsIn(folder) : [folder]))
        {
            (await RunAsync(cluster, "snapshot", "take")).AssertRefused(ExitCodes.Failure, Why);

            Assert.Equal(before.SnapshotIndex, (await cluster.Client.StatusAsync(cluster.Contacts[0])).SnapshotIndex);
            Assert.Equal(files.Order(), Directory.GetFiles(folder).Order());
        }

        (await RunAsync(cluster, "snapshot", "take")).AssertSucceeded();
    }

    [FactWith(SystemPackage.Strace)]
    public async Task A_received_snapshot_that_is_not_durable_is_not_installed()
    {
        await using var cluster = await StartAsync();
        for (var i = 0; i < 3; i++)
        {
            await cluster.SetAsync("count", $"{i}");
            await cluster.Client.TakeSnapshotAsync(cluster.Contacts[0]);
        }

        var newcomer = cluster.StartJoiningNode();
        var contact = cluster.Contacts[newcomer];
        var parts = Directory.GetFiles(Path.Combine(cluster.DataFolder(0), "snapshots"), "*.snapshot")
            .Select(file => Path.Combine(cluster.DataFolder(newcomer), "snapshots", $"{Path.GetFileNameWithoutExtension(file)}.part"));
        await AwaitLogAsync("waiting to be added");

        await using (await SyscallTrace.StartAsync(cluster.ProcessId(newcomer), Fail, parts))
        {
            await cluster.Client.AddMemberAsync(new ServerId("node2"), contact, asLearner: true);

            await AwaitLogAsync($".part {Why}");
            Assert.Equal(0, (await cluster.Client.StatusAsync(contact)).SnapshotIndex.Value);
        }

        await Eventually.IsTrueAsync("the snapshot", async () => (await cluster.Client.StatusAsync(contact)).SnapshotIndex.Value > 0);
    }

    // Backups.

    [FactWith(SystemPackage.Strace)]
    public async Task A_backup_that_is_not_durable_fails_and_leaves_no_file()
    {
        await using var cluster = await StartAsync();

        await AssertBackupFailsAsync(Path.Combine(cluster.Folder, "backup"), "--contact", cluster.Contacts[0]);
    }

    [FactWith(SystemPackage.Strace)]
    public async Task A_backup_of_a_region_that_is_not_durable_fails_and_leaves_no_file()
    {
        await using var nodes = new RegionNodes();
        await nodes.StartAsync(ThreeNodes.All);

        await AssertBackupFailsAsync(nodes.PathOf("backup"), "--region", nodes.Name, "--contact", $"app@127.0.0.1:{nodes.Hosts.PortOf(0)}");
    }

    [TheoryWith(SystemPackage.Strace)]
    [InlineData("end-to-end@node1@unfinished")]
    [InlineData("")]
    public async Task A_scheduled_backup_that_is_not_durable_is_reported_and_deletes_none(string failing)
    {
        using var folder = new TemporaryFolder();
        await using var cluster = await StartAsync(
            $"akka-raft {{ backup-directory = {HoconText.Quote(folder.Path)}, backup-interval = 1s, backups-to-keep = 1 }}");
        await AwaitLogAsync("wrote the backup");

        await using var trace = await SyscallTrace.StartAsync(cluster.ProcessId(0), Fail, Path.Combine(folder.Path, failing));
        await AwaitLogAsync(Why);
        await cluster.StopAsync(0);

        var lastGood = _log.Last(line => line.Contains("wrote the backup"));
        Assert.Contains(Assert.Single(Directory.GetFiles(folder.Path, "*.backup")), lastGood);
    }

    [TheoryWith(SystemPackage.Strace)]
    [InlineData("restore")]
    [InlineData("recover")]
    public async Task A_new_cluster_is_not_made_from_a_snapshot_that_is_not_durable(string command)
    {
        await using var cluster = await StartAsync();
        var backup = Path.Combine(cluster.Folder, "backup");
        var survivor = Path.Combine(cluster.Folder, "survivor");
        (await RunAsync(cluster, "backup", backup)).AssertSucceeded();
        await cluster.Client.TakeSnapshotAsync(cluster.Contacts[0]);
        await cluster.KillAsync(0);
        Directory.Move(cluster.DataFolder(0), survivor);
        string[] source = command == "restore" ? [backup] : [survivor, "--i-accept-data-loss"];
        string[] arguments = [command, .. source, "--config", cluster.Nodes[0].ConfigFile];

        var failed = await RunFailingAsync(NewSnapshotsIn(Path.Combine(cluster.DataFolder(0), "snapshots")), arguments);

        failed.AssertRefused(ExitCodes.Failure, "The snapshot cannot be copied", Why);
        (await CommandLineRun.RunAsync(arguments)).AssertSucceeded();
    }

    // The data directory.

    [TheoryWith(SystemPackage.Strace)]
    [InlineData("sqlite", "node1/identity.json.tmp")]
    [InlineData("sqlite", "node1")]
    [InlineData("file-journal", "node1/file-journal")]
    public async Task A_new_node_does_not_start_on_files_that_are_not_durable(string journal, string failing)
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1, Journal = JournalKinds.Parse(journal) });

        await AssertStartFailsAsync(cluster, Path.Combine(cluster.Folder, failing));
    }

    [TheoryWith(SystemPackage.Strace)]
    [InlineData("akka-raft.data-directory")]
    [InlineData("akka-raft.snapshot-directory")]
    public async Task Each_new_parent_of_a_directory_is_made_durable(string key)
    {
        using var folder = new TemporaryFolder();
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });
        File.AppendAllLines(cluster.Nodes[0].ConfigFile, ["", $"{key} = {HoconText.Quote($"{folder.Path}/one/two/three")}"]);

        await AssertStartFailsAsync(cluster, folder.Path);
    }

    [FactWith(SystemPackage.Strace)]
    public async Task A_node_does_not_start_on_a_write_ahead_log_that_is_not_durable()
    {
        await using var cluster = await StartAsync();
        await cluster.KillAsync(0);

        await AssertStartFailsAsync(cluster, $"{cluster.JournalFile(0)}-wal");
    }

    [FactWith(SystemPackage.Strace)]
    public async Task Marks_that_are_not_durable_at_a_stop_are_deleted()
    {
        await using var cluster = await StartAsync();
        var marks = Path.Combine(cluster.DataFolder(0), "applied");
        await using var trace = await SyscallTrace.StartAsync(cluster.ProcessId(0), Fail, marks);

        await cluster.StopAsync(0);

        Assert.False(File.Exists(marks));
        await AwaitLogAsync($"{marks} {Why}");
    }

    [FactWith(SystemPackage.Strace)]
    public async Task A_spare_segment_that_is_not_durable_is_given_up()
    {
        await using var cluster = await StartAsync(journal: JournalKind.Files);
        var folder = Path.GetDirectoryName(cluster.Segments(0)[0])!;
        var spares = Enumerable.Range(1, 5).Select(number => Path.Combine(folder, $"{number}.spare"));
        var value = new string('x', 100_000);
        var deleted = new TaskCompletionSource();
        using var watcher = new FileSystemWatcher(folder, "*.spare");
        watcher.Deleted += (_, _) => deleted.TrySetResult();
        watcher.EnableRaisingEvents = true;

        // The second value fills more than half of the segment, so the journal prepares the next one.
        await using (await SyscallTrace.StartAsync(cluster.ProcessId(0), Fail, spares))
        {
            await cluster.SetAsync("first", value);
            await cluster.SetAsync("second", value);
            await deleted.Task.WaitAsync(Eventually.Timeout);
        }

        await cluster.SetAsync("third", value);
        Assert.Equal(2, cluster.Segments(0).Count);
    }

    [FactWith(SystemPackage.Strace)]
    public async Task A_placement_that_is_not_durable_is_not_used()
    {
        using var folder = new TemporaryFolder();
        var ports = Ports.Free(3);
        var directory = Path.Combine(folder.Path, $"{ports[0]}");
        using var first = HostAt(ports[0]);
        var trace = await SyscallTrace.StartAsync(first.Process.Id, Fail, Path.Combine(directory, "placement.tmp"));
        using var second = HostAt(ports[1]);
        using var third = HostAt(ports[2]);

        await using (trace)
        {
            await Eventually.IsTrueAsync("the failure in the log", () => first.Log.Contains($"placement.tmp {Why}"));
            Assert.False(File.Exists(Path.Combine(directory, "placement")));
        }

        await first.RunAsync(new AwaitReady()).WaitAsync(Eventually.Timeout);

        HostProcess HostAt(int port) => new(new HostSettings(port, ports, folder.Path, Groups: 2) { Hocon = RegionNodes.QuickCluster });
    }

    /// <summary>A snapshot's temporary file is named after its last entry.</summary>
    private static IEnumerable<string> NewSnapshotsIn(string folder) =>
        Enumerable.Range(1, 50).Select(index => Path.Combine(folder, $"{index:d19}.unfinished"));

    private static Task<CommandLineRun> RunAsync(TestCluster cluster, params string[] arguments) =>
        CommandLineRun.RunAsync([.. arguments, "--timeout", "45", "--contact", cluster.Contacts[0]]);

    private static Task<CommandLineRun> RunFailingAsync(IEnumerable<string> paths, params string[] arguments)
    {
        var command = SyscallTrace.WithFailingSyncs(paths, ["dotnet", CommandLineRun.Program, .. arguments]);
        return CommandLineRun.RunOtherAsync(command[0], command[1..]);
    }

    private static async Task AssertBackupFailsAsync(string path, params string[] target)
    {
        var run = await RunFailingAsync([$"{path}.unfinished"], ["backup", path, "--timeout", "45", .. target]);

        run.AssertRefused(ExitCodes.Failure, Why);
        Assert.False(File.Exists(path));
    }

    private static async Task AssertStartFailsAsync(TestCluster cluster, string failing)
    {
        var command = SyscallTrace.WithFailingSyncs(
            [failing], "dotnet", CommandLineRun.Program, "node", "--config", cluster.Nodes[0].ConfigFile);
        using var node = new RunningProgram(cluster.Folder, command);

        await Eventually.IsTrueAsync("the node to end or to lead", () => node.HasExited || node.Output.Contains("Leader"));

        Assert.True(node.HasExited, node.Output);
        Assert.NotEqual(ExitCodes.Success, await node.ExitCodeAsync());
        Assert.Contains($"{failing} {Why}", node.Output);
    }

    private async Task<TestCluster> StartAsync(string overrides = "", JournalKind journal = JournalKind.Sqlite)
    {
        var cluster = TestCluster.Start(
            new TestClusterOptions { Nodes = 1, Journal = journal, Overrides = overrides, Output = (_, line) => _log.Enqueue(line) });
        await cluster.SetAsync("colour", "blue");
        return cluster;
    }

    private Task AwaitLogAsync(string words) => Eventually.IsTrueAsync(
        () => $"the log to say '{words}'. It ends with: {string.Join('\n', _log.TakeLast(10))}",
        () => Task.FromResult(_log.Any(line => line.Contains(words))));
}
