using System.IO.Compression;
using System.Text;
using Akka.Hosting;
using AkkaRaft.Coordination;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>
/// The last version with format 2 wrote the backup and the data directory, in a cluster that had itself been restored once.
/// Authentication is on, root is logged in, and the user "app" may read and write under "app/".
/// </summary>
[Trait("Lane", "process")]
public sealed class OlderDataTests
{
    private const string RootToken = "de75114bbf75d4b151439f689a5f9dfa";
    private const string Advice = "backup with the version that wrote";

    private static readonly string Data = Path.Combine(AppContext.BaseDirectory, "KeyValue", "format-two-data.zip");
    private static readonly string Backup = Path.Combine(AppContext.BaseDirectory, "KeyValue", "format-two.backup");

    [Fact]
    public async Task A_backup_that_is_restored_twice_repeats_no_revision()
    {
        var last = 0L;
        for (var round = 0; round < 2; round++)
        {
            await using var cluster = await RestoreAsync();
            cluster.StartNode(0);

            var written = await cluster.Session.KeyValue.WithUser("app", "app-password").SetAsync("app/round", $"{round}");

            Assert.True(written.Revision > last, $"Revision {written.Revision} follows revision {last} of the earlier restore.");
            last = written.Revision;
        }
    }

    [Fact]
    public async Task An_older_backup_keeps_its_keys_leases_and_passwords_and_loses_its_tokens()
    {
        await using var cluster = await RestoreAsync();
        var snapshot = Assert.Single(Directory.GetFiles(Path.Combine(cluster.DataFolder(0), "snapshots"), "*.snapshot"));
        Assert.Contains(RootToken, File.ReadAllText(Backup, Encoding.Latin1), StringComparison.Ordinal);
        Assert.DoesNotContain(RootToken, File.ReadAllText(snapshot, Encoding.Latin1), StringComparison.Ordinal);
        cluster.StartNode(0);
        var store = cluster.Session.KeyValue;
        var app = store.WithUser("app", "app-password");

        Assert.Equal("blue", (await app.GetAsync("app/colour"))?.Value);
        Assert.Equal(TimeSpan.FromHours(1), await app.KeepLeaseAliveAsync((await app.GetAsync("app/leased"))!.Lease));
        Assert.Equal("secret", (await store.WithUser("root", "root-password").GetAsync("private"))?.Value);
        await Assert.ThrowsAsync<KeyValueRefusedException>(() => app.GetAsync("private"));
        await Assert.ThrowsAsync<KeyValueRefusedException>(() => store.WithUser("root", "wrong").GetAsync("private"));
    }

    [Fact]
    public async Task A_node_refuses_an_older_data_directory_and_leaves_it_untouched()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions());
        await ZipFile.ExtractToDirectoryAsync(Data, cluster.DataFolder(0));
        var before = ContentOf(cluster.DataFolder(0));

        var recover = await CommandLineRun.RunAsync("recover", cluster.DataFolder(0), "--config", cluster.Nodes[1].ConfigFile);
        recover.AssertRefused(1, Advice);
        var node = await CommandLineRun.RunAsync("node", "--config", cluster.Nodes[0].ConfigFile);
        node.AssertRefused(1, Advice);

        Assert.Equal(before, ContentOf(cluster.DataFolder(0)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_host_of_the_store_refuses_an_older_journal(bool hasIdentityFile)
    {
        using var folder = new TemporaryFolder();
        await ZipFile.ExtractToDirectoryAsync(Data, folder.Path);
        var before = ContentOf(folder.Path);
        if (!hasIdentityFile)
        {
            File.Delete(Path.Combine(folder.Path, "identity.json"));
        }

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("app", akka => akka.WithRaftLease().WithRaft<KeyValueStore>(raft =>
        {
            raft.ClusterId = "end-to-end";
            raft.ServerId = "node1";
            raft.AddMembers($"node1=127.0.0.1:{Ports.Free(1)[0]}").UseSqlite(folder.Path);
        }));
        using var host = builder.Build();

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => host.StartAsync());

        Assert.Contains(Advice, refusal.Message);
        Assert.IsNotType<DataDamagedException>(refusal.InnerException);
        if (hasIdentityFile)
        {
            Assert.Equal(before, ContentOf(folder.Path));
        }
    }

    private static Dictionary<string, string> ContentOf(string folder) =>
        Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .ToDictionary(file => file, file => File.ReadAllText(file, Encoding.Latin1));

    private static async Task<TestCluster> RestoreAsync()
    {
        var cluster = TestCluster.Prepare(new TestClusterOptions { Nodes = 1 });
        (await CommandLineRun.RunAsync("restore", Backup, "--config", cluster.Nodes[0].ConfigFile)).AssertSucceeded();
        return cluster;
    }
}
