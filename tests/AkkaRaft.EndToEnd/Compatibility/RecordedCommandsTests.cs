using System.IO.Compression;
using System.Text;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Wire;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>
/// Runs the program on a journal with every kind of the store's commands, and on its backup. If a test here fails, users' data has become
/// unreadable or replays differently.
/// </summary>
public sealed class RecordedCommandsTests
{
    private const int KindsOfCommands = 22;

    public static TheoryData<string> Directories => NamesOf(Release.WithDirectories);

    public static TheoryData<string> Backups => NamesOf(Release.All);

    [Theory]
    [Trait("Lane", "ci")]
    [MemberData(nameof(Directories))]
    public async Task A_node_replays_a_journal_with_every_kind_of_command(string version)
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });
        await ZipFile.ExtractToDirectoryAsync(new Release(version).CommandsData, cluster.DataFolder(0));
        var journal = File.ReadAllText(Path.Combine(cluster.DataFolder(0), "raft.db"), Encoding.Latin1);
        var commands = StoreMessages.All.Where(row => row.Apply is not null);
        Assert.Equal(KindsOfCommands, commands.Count(row => journal.Contains(row.Manifest, StringComparison.Ordinal)));

        cluster.StartNode(0);

        var store = cluster.Session.KeyValue;
        await AssertContentAsync(store);
        var root = store.WithUser("root", "root-password");
        Assert.Equal("green", (await root.GetAtAsync("app/colour", revision: 3))?.Value);
        await AssertRefusedAsync(KeyValueError.OutOfRange, root.GetAtAsync("app/colour", revision: 2));
    }

    [Theory]
    [Trait("Lane", "nightly-migration")]
    [MemberData(nameof(Backups))]
    public async Task A_backup_is_restored(string version)
    {
        var backup = new Release(version).CommandsBackup;
        await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });
        var restore = await CommandLineRun.RunAsync("restore", backup, "--config", cluster.Nodes[0].ConfigFile);
        restore.AssertSucceeded();

        cluster.StartNode(0);

        await AssertContentAsync(cluster.Session.KeyValue);
    }

    [Fact]
    [Trait("Lane", "nightly-migration")]
    public async Task A_backup_that_is_restored_twice_repeats_no_revision()
    {
        var backup = new Release("3-d0cabea5").CommandsBackup;
        var last = 0L;
        for (var round = 0; round < 2; round++)
        {
            await using var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });
            (await CommandLineRun.RunAsync("restore", backup, "--config", cluster.Nodes[0].ConfigFile)).AssertSucceeded();
            cluster.StartNode(0);

            var written = await cluster.Session.KeyValue.WithUser("app", "app-password").SetAsync("app/round", $"{round}");

            Assert.True(written.Revision > last, $"Revision {written.Revision} follows revision {last} of the earlier restore.");
            last = written.Revision;
        }
    }

    private static TheoryData<string> NamesOf(IEnumerable<Release> releases) =>
        [.. releases.Where(release => File.Exists(release.CommandsData)).Select(release => release.Name)];

    private static async Task AssertContentAsync(KeyValueClient store)
    {
        var root = store.WithUser("root", "root-password");
        KeyEntry[] expected =
        [
            new("app/colour", "blue", Revision: 4, CreateRevision: 2, Version: 3, Lease: 0),
            new("app/last", "written", Revision: 9, CreateRevision: 9, Version: 1, Lease: 0),
            new("app/leased", "held", Revision: 6, CreateRevision: 6, Version: 1, Lease: 7),
            new("private", "secret", Revision: 5, CreateRevision: 5, Version: 1, Lease: 0),
        ];
        Assert.Equal(expected, await root.ListAsync().ToListAsync());
        Assert.Equal(new KeyValueLimits { MaxTokens = 1000 }, await root.GetLimitsAsync());
        Assert.Equal(TimeSpan.FromHours(1), await root.KeepLeaseAliveAsync(7));
        await Assert.ThrowsAsync<LeaseLostException>(() => root.GetLeaseAsync(8));

        // This user's password was changed. It lost a role and a permission, each of which let it read "private".
        var app = store.WithUser("app", "app-password");
        await app.SetAsync("app/new", "the alarm is cleared");
        await AssertRefusedAsync(KeyValueError.PermissionDenied, app.GetAsync("private"));
        await AssertRefusedAsync(KeyValueError.InvalidArgument, store.WithUser("gone", "x").GetAsync("private"));
        await AssertRefusedAsync(KeyValueError.InvalidArgument, store.GetAsync("private"));
    }

    private static async Task AssertRefusedAsync(KeyValueError error, Task request)
    {
        var refusal = await Assert.ThrowsAsync<KeyValueRefusedException>(() => request);
        Assert.Equal(error, refusal.Error);
    }
}
