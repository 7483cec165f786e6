using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Journal.Files;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>
/// The data directory of a killed node with a file journal. It has two snapshots and a log of several segments, of which the first ones
/// have been deleted.
/// </summary>
public sealed class FileJournalData : IAsyncLifetime, IDisposable
{
    internal const string ServerId = NodeData.ServerId;
    private readonly TemporaryFolder _folder = new();

    /// <summary>The directory as the killed node left it.</summary>
    internal string Killed => Path.Combine(_folder.Path, "killed");

    public async Task InitializeAsync()
    {
        await using var cluster = TestCluster.Start(new TestClusterOptions
        {
            Nodes = 1,
            Journal = JournalKind.Files,
            Overrides =
                """
                akka-raft { snapshot-entries = 100 }
                akka.persistence.journal.file-journal.segment-size = 64KiB
                """,
        });
        var value = new string('v', 1000);
        for (var write = 0; !HasAll(cluster); write++)
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(client => cluster.SetAsync($"key {client}", $"{write} {value}")));
        }

        await cluster.KillAsync(0);
        Folders.Copy(cluster.DataFolder(0), Killed);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _folder.Dispose();

    /// <summary>A copy of the directory, for a test to damage.</summary>
    internal string CopyTo(TemporaryFolder folder)
    {
        var directory = Path.Combine(folder.Path, ServerId);
        Folders.Copy(Killed, directory);
        return directory;
    }

    internal static IReadOnlyList<string> Segments(string directory) => LogFolder.Segments(Log(directory));

    internal static string PathIn(string directory) => Path.Combine(directory, "file-journal");

    /// <summary>The folder of the server's log.</summary>
    internal static string Log(string directory) => LogFolder.Of(PathIn(directory), ServerId);

    /// <summary>Does what a node does with its data directory before it listens.</summary>
    internal static void StartOn(string directory, params string[] settings)
    {
        var node = NodeSettings.Load(NodeConfiguration.Load(
            Path.Combine(ClusterFiles.HoconFolder, JournalKind.Files.ConfigFile()),
            [
                $"akka-raft.data-directory={directory}", $"akka-raft.server-id={ServerId}", $"akka-raft.cluster-id={NodeData.ClusterId}",
                "akka.remote.dot-netty.tcp.port=4051", .. settings,
            ]));
        NodeData.Open(node);
    }

    private static bool HasAll(TestCluster cluster)
    {
        var snapshots = Path.Combine(cluster.DataFolder(0), "snapshots");
        return Directory.Exists(snapshots) && Directory.GetFiles(snapshots, "*.snapshot").Length == 2
            && cluster.Segments(0) is { Count: >= 3 } segments && !segments[0].EndsWith("0000000001.segment", StringComparison.Ordinal);
    }
}
