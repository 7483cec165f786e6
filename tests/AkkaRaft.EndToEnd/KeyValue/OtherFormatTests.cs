using System.Text;
using AkkaRaft.Coordination;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>The store refuses the data of another state machine, which has the same names for its server and its cluster.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class OtherFormatTests
{
    private const string Refusal = "was written by another state machine or by an older version";

    [Fact]
    public async Task A_node_refuses_the_data_directory_and_leaves_it_untouched()
    {
        await using var cluster = TestCluster.Prepare(new TestClusterOptions());
        await RunHostAsync<GuestList>(cluster.DataFolder(0));
        var before = ContentOf(cluster.DataFolder(0));

        var node = await CommandLineRun.RunAsync("node", "--config", cluster.Nodes[0].ConfigFile);

        node.AssertRefused(1, Refusal);
        Assert.Equal(before, ContentOf(cluster.DataFolder(0)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_host_of_the_store_refuses_the_journal(bool hasIdentityFile)
    {
        using var folder = new TemporaryFolder();
        await RunHostAsync<GuestList>(folder.Path);
        var before = ContentOf(folder.Path);
        if (!hasIdentityFile)
        {
            File.Delete(Path.Combine(folder.Path, "identity.json"));
        }

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => RunHostAsync<KeyValueStore>(folder.Path));

        Assert.Contains(Refusal, refusal.Message);
        Assert.IsNotType<DataDamagedException>(refusal.InnerException);
        if (hasIdentityFile)
        {
            Assert.Equal(before, ContentOf(folder.Path));
        }
    }

    private static Dictionary<string, string> ContentOf(string folder) =>
        Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .ToDictionary(file => file, file => File.ReadAllText(file, Encoding.Latin1));

    private static async Task RunHostAsync<TStateMachine>(string directory)
        where TStateMachine : class, IStateMachine
    {
        await using var host = new TestHost(akka => akka.WithRaftLease().WithRaft<TStateMachine>(raft =>
        {
            raft.ClusterId = "end-to-end";
            raft.ServerId = "node1";
            raft.StartTimeout = TimeSpan.FromMinutes(1);
            raft.AddMembers($"node1=127.0.0.1:{Ports.Free(1)[0]}").UseSqlite(directory);
        }));
        await host.StartAsync();
    }
}
