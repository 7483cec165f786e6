using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Hosting;

/// <summary>The node files that <c>akkaraft cluster</c> writes.</summary>
public sealed class ClusterFilesTests
{
    [Fact]
    public void A_node_has_the_guards_of_its_port_although_no_file_sets_them()
    {
        using var folder = new TemporaryFolder();
        var file = NodeConfiguration.Load(ClusterFiles.For(1, 5101, folder.Path, JournalKind.Sqlite)[0].ConfigFile);

        var config = NodeSettings.Load(file).Config;

        Assert.False(file.Config.HasPath("akka.remote.untrusted-mode"));
        Assert.True(config.GetBoolean("akka.remote.untrusted-mode"));
        Assert.Equal(["/user/raft", "/user/raft/server", "/system/remote-watcher"], config.GetStringList(RemoteGuards.PathsKey));
        Assert.Contains("RefusedJsonSerializer", config.GetString("akka.actor.serializers.json"));
    }

    [Fact]
    public void A_cluster_on_other_ports_keeps_its_files_with_its_data_and_no_other_cluster_starts_on_that_data()
    {
        using var folder = new TemporaryFolder();
        var data = Path.Combine(folder.Path, "node1");
        ClusterFiles.For(3, 5101, folder.Path, JournalKind.Files);
        var owner = new DirectoryIdentity(ClusterFormat.Latest, "local-5101", "node1");
        owner.Write(Directory.CreateDirectory(data).FullName);

        ClusterFiles.For(3, 5101, folder.Path, JournalKind.Files);
        var ofCluster = Assert.Throws<NodeException>(() => ClusterFiles.For(3, ClusterFiles.FirstPort, folder.Path, JournalKind.Files));
        var ofNode = Assert.Throws<RaftConfigurationException>(
            () => DataDirectory.Lock(data, SqliteRaftJournal.In(data), owner with { Cluster = "local" }, Assert.Fail));

        Assert.Contains("port = 5101", File.ReadAllText(Path.Combine(folder.Path, "hocon", "node1.conf")));
        Assert.Contains("has the data of the cluster 'local-5101', not of 'local'", ofCluster.Message);
        Assert.Contains("'local-5101'", ofNode.Message);
    }
}
