using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Disks;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Testing;
using static AkkaRaft.EndToEnd.Safeguards.ThreeNodes;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>The safeguards and operations that the program, a host, a region and a plain actor system all have.</summary>
public sealed class SafeguardTests
{
    public static TheoryData<NodeKind> Kinds => [.. Enum.GetValues<NodeKind>()];

    public static TheoryData<NodeKind, string> KindsAndJournals => new()
    {
        { NodeKind.Program, HostCluster.Sqlite }, { NodeKind.Program, HostCluster.Files },
        { NodeKind.Host, HostCluster.Sqlite }, { NodeKind.Host, HostCluster.Files },
        { NodeKind.Region, HostCluster.Sqlite }, { NodeKind.Region, HostCluster.Files },
        { NodeKind.Plain, HostCluster.Sqlite }, { NodeKind.Plain, HostCluster.Files },
    };

    // The data directory.

    [Theory]
    [Trait("Lane", "ci")]
    [MemberData(nameof(Kinds))]
    public async Task A_directory_that_is_in_use_is_refused(NodeKind kind)
    {
        await using var nodes = Of(kind);
        using var held = DirectoryLock.Take(nodes.DirectoryOf(0));

        Assert.Contains($"{nodes.DirectoryOf(0)} is in use", await nodes.RefusalAsync(0));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_directory_of_another_owner_is_refused(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await CreateDirectoryAsync(nodes);

        nodes.Name = "other";

        Assert.Matches("it belongs to .*'guests', not to .*'other'", await nodes.RefusalAsync(0));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_directory_of_another_version_is_refused(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await CreateDirectoryAsync(nodes);

        var identity = JsonNode.Parse(File.ReadAllText(IdentityOf(nodes)))!;
        identity["Format"] = ClusterFormat.Latest + 1;
        File.WriteAllText(IdentityOf(nodes), identity.ToJsonString());

        Assert.Contains("Use a newer version", await nodes.RefusalAsync(0));

        identity["Format"] = FormatOne.Number;
        File.WriteAllText(IdentityOf(nodes), identity.ToJsonString());

        Assert.Contains("with the version that wrote it, and take a backup", await nodes.RefusalAsync(0));
    }

    [Theory]
    [Trait("Lane", "ci")]
    [MemberData(nameof(Kinds))]
    public async Task Another_kind_of_journal_is_refused_by_its_name_and_not_as_damage(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await CreateDirectoryAsync(nodes);

        nodes.Journal = HostCluster.Files;

        var refusal = await nodes.RefusalAsync(0);
        Assert.Contains($"its journal is {JournalOf(nodes)}, and the settings select another one", refusal);
        Assert.Contains(kind is NodeKind.Program or NodeKind.Plain ? $"to {NodeJournal.SqlPlugin}" : "Call UseSqlite", refusal);
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_directory_with_two_journals_is_refused_with_both_names(NodeKind kind)
    {
        await using var nodes = Of(kind);
        nodes.Journal = HostCluster.Files;
        await CreateDirectoryAsync(nodes);

        File.WriteAllText(Path.Combine(nodes.DirectoryOf(0), "raft.db"), "SQLite format 3");

        Assert.Matches(@"its journal is \S+[/\\]raft\.db\b.*file-journal has data too", await nodes.RefusalAsync(0));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [UnsupportedOSPlatform("windows")]
    [MemberData(nameof(KindsAndJournals))]
    public async Task The_journal_is_in_its_place_and_only_the_files_of_the_node_are_made_private(NodeKind kind, string journal)
    {
        await using var nodes = Of(kind);
        nodes.Journal = journal;
        var directory = Directory.CreateDirectory(nodes.DirectoryOf(0)).FullName;
        var other = Path.Combine(directory, "notes.txt");
        File.WriteAllText(other, "not a file of the server");
        var shared = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead;
        File.SetUnixFileMode(other, shared);

        await CreateDirectoryAsync(nodes);

        Assert.NotEmpty(journal == HostCluster.Files
            ? Directory.GetFiles(Path.Combine(directory, "file-journal"), "*.segment", SearchOption.AllDirectories)
            : Directory.GetFiles(directory, "raft.db"));
        Assert.Equal(shared, File.GetUnixFileMode(other));
        File.Delete(other);
        PrivateFilesTests.AssertPrivate(directory);
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_node_that_waits_for_a_locked_journal_is_live_but_not_ready_and_says_why(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await FillAsync(nodes);
        await nodes.KillAsync(0);

        using (nodes.Execute("PRAGMA locking_mode=EXCLUSIVE; BEGIN EXCLUSIVE"))
        {
            nodes.Launch(0);
            await nodes.AwaitNotReadyAsync(0, "database is locked");
            await nodes.AwaitLogAsync("database is locked");
            await nodes.AwaitLiveAsync(0);
        }

        await nodes.AwaitReadyAsync(0);
        Assert.Equal(["ann"], await nodes.ReadAsync(0));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(KindsAndJournals))]
    public async Task A_directory_that_is_moved_while_in_use_takes_its_node_out_until_it_is_put_back(NodeKind kind, string journal)
    {
        await using var nodes = Of(kind);
        nodes.Journal = journal;
        await FillAsync(nodes);

        Directory.Move(nodes.DirectoryOf(0), nodes.PathOf("moved"));

        await AssertTakenOutAsync(nodes);
        await nodes.KillAsync(0);
        Directory.Move(nodes.PathOf("moved"), nodes.DirectoryOf(0));
        await nodes.StartAsync(0);
        Assert.Equal(["ann", "bob"], await nodes.ReadAsync(0));
        Assert.Empty(SetAsideIn(nodes));
    }

    /// <summary>The journal stays where it is, as it does in a database server.</summary>
    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_directory_that_has_lost_its_lock_while_in_use_takes_its_node_out(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await FillAsync(nodes);

        File.Delete(Path.Combine(nodes.DirectoryOf(0), "lock"));

        await AssertTakenOutAsync(nodes);
    }

    [Theory]
    [Trait("Lane", "ci")]
    [MemberData(nameof(Kinds))]
    public async Task A_directory_around_or_inside_another_is_refused(NodeKind kind)
    {
        await using var nodes = Of(kind);
        var other = new DirectoryIdentity(ClusterFormat.Latest, "other", "a");
        var inner = Directory.CreateDirectory(Path.Combine(nodes.DirectoryOf(0), "persistence")).FullName;
        other.Write(inner);
        Assert.Contains($"it contains the data directory {inner}", await nodes.RefusalAsync(0));

        Directory.Delete(inner, recursive: true);
        other.Write(nodes.PathOf(""));
        Assert.Contains("it is inside the data directory", await nodes.RefusalAsync(0));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task The_only_node_with_an_acknowledged_write_stops_and_keeps_it(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await LoseWritesAsync(nodes);

        nodes.Launch(0);

        await nodes.AwaitLogAsync("has acknowledged writes that the other members have lost");
        await nodes.KillAsync(All);
        Assert.Contains("has acknowledged writes that the other members have lost", await nodes.RefusalAsync(0));
    }

    /// <summary>A region has other steps, which <c>NodeSafeguardTests</c> follows.</summary>
    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [InlineData(NodeKind.Program)]
    [InlineData(NodeKind.Host)]
    public async Task Lost_writes_are_recovered_from_the_banned_directory(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await LoseWritesAsync(nodes);
        nodes.Launch(0);
        await nodes.AwaitLogAsync("has acknowledged writes that the other members have lost");
        await nodes.KillAsync(All);
        Array.ForEach(All, node => Directory.Move(nodes.DirectoryOf(node), nodes.PathOf($"old{node}")));

        if (nodes is ProgramNodes program)
        {
            var run = await CommandLineRun.RunAsync("recover", nodes.PathOf("old0"), "--config", program.FileOf(0), "--i-accept-data-loss");
            Assert.True(run.ExitCode == 0, run.Error);
        }
        else
        {
            ((HostNodes)nodes).RecoverFrom = nodes.PathOf("old0");
        }

        await nodes.StartAsync(All);
        Assert.Equal(["ann", "bea", "bob"], (await nodes.ReadAsync(1)).Order());
    }

    // Damage.

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task Without_repair_a_lost_or_damaged_journal_stops_the_node(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await CreateDirectoryAsync(nodes);
        nodes.Repairs = false;

        DeleteJournal(nodes);

        var refusal = await nodes.RefusalAsync(0);
        Assert.Contains("raft.db is missing or empty", refusal);
        if (nodes is RegionNodes region)
        {
            Assert.IsType<DataDamagedException>(region.LastRefusal!.InnerException);
            Assert.Contains("If the other nodes have the same error, keep the directories", refusal);
        }

        File.WriteAllText(JournalOf(nodes), "not a database");

        Assert.Contains("damaged", await nodes.RefusalAsync(0));
        Assert.Empty(SetAsideIn(nodes));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_node_keeps_its_files_locked_and_repairs_them_once_the_others_have_the_data(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await FillAsync(nodes);
        await nodes.KillAsync(0, 2);
        await nodes.AwaitNotReadyAsync(1, "has no leader");
        DeleteJournal(nodes);

        nodes.Launch(0);
        await nodes.AwaitLogAsync("the repair is still waiting");
        await nodes.AwaitNotReadyAsync(0, "waiting to repair itself");
        Assert.Empty(SetAsideIn(nodes));
        Assert.ThrowsAny<IOException>(() => DirectoryLock.Take(nodes.DirectoryOf(0)));

        await nodes.StartAsync(2);
        await nodes.AwaitReadyAsync(0);
        Assert.NotEmpty(SetAsideIn(nodes));
        Assert.Equal(["ann"], await nodes.ReadAsync(0));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_journal_that_cannot_be_opened_is_not_set_aside_for_nodes_that_began_again(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await FillAsync(nodes);
        await nodes.AwaitHistoryAsync(0);
        await nodes.KillAsync(All);
        Array.ForEach(All, node => Directory.Move(nodes.DirectoryOf(node), nodes.PathOf($"old{node}")));
        await nodes.StartAsync(All);
        await nodes.KillAsync(0);
        Directory.Delete(nodes.DirectoryOf(0), recursive: true);
        Directory.Move(nodes.PathOf("old0"), nodes.DirectoryOf(0));
        DeleteJournal(nodes);
        File.WriteAllText(JournalOf(nodes), "not a database");

        nodes.Launch(0);

        await nodes.AwaitLogAsync("which does not have this");
        Assert.Empty(SetAsideIn(nodes));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_node_that_restarts_after_its_repair_begins_no_new_history(NodeKind kind)
    {
        await using var nodes = Of(kind);
        Directory.CreateDirectory(nodes.DirectoryOf(0));
        File.WriteAllText($"{IdentityOf(nodes)}.damaged-20260101-000000", "");
        if (nodes is RegionNodes region)
        {
            // The start would fail if the node tried to restore this backup.
            region.RestoreFrom = nodes.PathOf("missing.zip");
        }

        nodes.Launch(0);

        await nodes.AwaitNotReadyAsync(0, kind == NodeKind.Region ? "waits for the placement from another node" : "waiting to be added");
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_journal_that_loses_records_while_in_use_takes_its_node_out(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await FillAsync(nodes);

        // The failed write makes the node read its journal again.
        const string refuseWrites = "CREATE TRIGGER refuse BEFORE INSERT ON journal BEGIN SELECT RAISE(ABORT, 'refused'); END";
        nodes.Execute($"BEGIN IMMEDIATE; DELETE FROM journal WHERE sequence_number > 2; {refuseWrites}; COMMIT").Dispose();
        await nodes.AddAsync(1, "bob");

        await nodes.AwaitNotReadyAsync(0, "were written");
        Assert.Equal(["ann", "bob"], await nodes.ReadAsync(1));
    }

    // Health and backups.

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_node_without_a_majority_is_live_but_not_ready(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await nodes.StartAsync(All);

        await nodes.KillAsync(1, 2);

        await nodes.AwaitNotReadyAsync(0, "has no leader");
        await nodes.AwaitLiveAsync(0);
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_node_with_a_full_disk_is_not_ready_and_the_others_go_on(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await FillAsync(nodes);
        await nodes.KillAsync(0);
        nodes.Hocon = "akka-raft.min-free-disk = 1000000GiB";

        nodes.Launch(0);

        await nodes.AwaitNotReadyAsync(0, "is full");
        await nodes.AddAsync(1, "bob");
        Assert.Equal(["ann", "bob"], await nodes.ReadAsync(1));
    }

    [TheoryWith(SystemPackage.Mount)]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(KindsAndJournals))]
    public async Task A_node_with_a_frozen_file_system_is_live_and_its_status_names_the_disk(NodeKind kind, string journal)
    {
        await using var nodes = Of(kind);
        await using var disk = new FreezableDisk(nodes.DirectoryOf(0));
        nodes.Journal = journal;
        await FillAsync(nodes);

        await disk.FreezeAsync();
        await nodes.AddAsync(1, "bob");

        // Only SQLite has a circuit breaker, which fails the write.
        await nodes.AwaitLogAsync(journal == HostCluster.Sqlite ? "a write to the journal failed" : "Check its disk");
        await nodes.AwaitLiveAsync(0);
        await Eventually.IsTrueAsync(
            "a status that names the disk", async () => (await nodes.RunAsync("status", "--json")).Output.Contains("Check its disk"));

        await disk.ThawAsync();
        await nodes.AwaitReadyAsync(0);
        Assert.Equal(["ann", "bob"], await nodes.ReadAsync(0));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_scheduled_backup_that_fails_is_a_warning_until_one_succeeds(NodeKind kind)
    {
        const string warning = "cannot take its scheduled backup";
        await using var nodes = Of(kind);
        var folder = nodes.PathOf("backups");
        File.WriteAllText(folder, "a file in the folder's place");
        nodes.Hocon = $"akka-raft {{ backup-directory = {HoconText.Quote(folder)}, backup-interval = 1s }}";
        await nodes.StartAsync(All);
        await nodes.AwaitReadyAsync(0, warning);
        await nodes.AwaitLogAsync(nameof(ProblemKind.BackupsFail));

        File.Delete(folder);

        await Eventually.IsTrueAsync(
            "the warning to end", async () => await nodes.ProbeAsync(0, "ready") is (true, var words) && !words.Contains(warning));
        Assert.NotEmpty(Directory.GetFiles(folder, "*.backup"));
    }

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task A_scheduled_backup_leaves_the_reserve_of_its_disk_alone(NodeKind kind)
    {
        using var disk = new SmallDisk();
        await using var nodes = Of(kind);
        nodes.Hocon = $"akka-raft {{ backup-directory = {HoconText.Quote(disk.Path)}, backup-interval = 1s, min-free-disk = 95MiB }}";

        await nodes.StartAsync(All);

        // A disk that could not be mounted has room.
        await nodes.AwaitLogAsync(disk.IsItsOwn ? "has too little room for the backup" : "wrote the backup");
    }

    // The command line.

    [Theory]
    [Trait("Lane", "nightly-safeguards")]
    [MemberData(nameof(Kinds))]
    public async Task The_commands_of_akkaraft_reach_the_servers(NodeKind kind)
    {
        await using var nodes = Of(kind);
        await FillAsync(nodes);

        Assert.Contains("leader", await nodes.OutputAsync("status"), StringComparison.OrdinalIgnoreCase);
        Assert.Matches(@"\bann\b", await nodes.OutputAsync("log", "--from", "1"));
        Assert.Equal(3, (await nodes.OutputAsync("endpoint", "health")).AsSpan().Count("is healthy"));
        Assert.Equal(3, (await nodes.OutputAsync("member", "list")).AsSpan().Count("127.0.0.1"));
        Assert.Equal(3, (await nodes.OutputAsync("snapshot", "take")).AsSpan().Count("has a snapshot"));
        Assert.Contains("no event handlers", await nodes.OutputAsync("handler", "list"));
        Assert.Contains("is active", await nodes.OutputAsync("activate", "1"));
        Assert.Contains("leads.", await nodes.OutputAsync("transfer"));
    }

    /// <summary>Runs node 0 until its directory has a journal and an owner.</summary>
    private static async Task CreateDirectoryAsync(ThreeNodes nodes)
    {
        nodes.Launch(0);
        await Eventually.IsTrueAsync("the identity", () => File.Exists(IdentityOf(nodes)));
        await nodes.KillAsync(0);
    }

    private static async Task FillAsync(ThreeNodes nodes)
    {
        await nodes.StartAsync(All);
        await nodes.AddAsync(0, "ann");
    }

    /// <summary>Node 1 has missed a write, and node 2 returns with an older copy. They give up on node 0, and elect a leader.</summary>
    private static async Task LoseWritesAsync(ThreeNodes nodes)
    {
        await FillAsync(nodes);
        await nodes.RollBackTwoWritesAsync();

        // Node 0 may have saved what node 2 has acknowledged. Node 2 could then be the one that stops, as an old copy.
        File.Delete(Path.Combine(nodes.DirectoryOf(0), PromiseFile.Name));
        nodes.Launch(1);
        nodes.Launch(2);
        await nodes.AwaitLiveAsync(1);
        await nodes.AddAsync(1, "cid");
    }

    private static async Task AssertTakenOutAsync(ThreeNodes nodes)
    {
        await nodes.AddAsync(1, "bob");
        await nodes.AwaitNotReadyAsync(0, "was deleted, moved or replaced while in use");
    }

    private static string IdentityOf(ThreeNodes nodes) => Path.Combine(nodes.DirectoryOf(0), DirectoryIdentity.FileName);

    private static string JournalOf(ThreeNodes nodes) => SqliteFile.PathIn(nodes.DirectoryOf(0));

    private static string[] SetAsideIn(ThreeNodes nodes) => Directory.GetFiles(nodes.DirectoryOf(0), "*.damaged-*");

    private static void DeleteJournal(ThreeNodes nodes) =>
        Array.ForEach(Directory.GetFiles(nodes.DirectoryOf(0), "raft.db*"), File.Delete);
}
