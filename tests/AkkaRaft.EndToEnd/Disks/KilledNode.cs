using Akka.Actor;
using Akka.Actor.Setup;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Server;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>The files of a node that was killed, and a way to start a server on a copy of them in this process.</summary>
/// <remarks>The node is one of two. Alone it cannot win an election, so its log stays as the replay found it.</remarks>
internal sealed class KilledNode(TestCluster cluster, LogIndex acknowledged) : IAsyncDisposable
{
    private readonly NodeSettings _node = NodeSettings.Load(NodeConfiguration.Load(
        cluster.Nodes[0].ConfigFile,
        [
            "akka.loglevel=OFF", "akka.stdout-loglevel=OFF", "akka-raft.heartbeat-interval=2ms", "akka-raft.election-timeout-min=10ms",
            "akka.scheduler.tick-duration=1ms",
        ]));

    /// <summary>The last entry that the node had on disk.</summary>
    public LogIndex Acknowledged => acknowledged;

    /// <summary>The data directory that <see cref="StartAsync"/> uses.</summary>
    public string Folder => cluster.DataFolder(0);

    private string Original => Path.Combine(cluster.Folder, "original");

    /// <summary>Writes until the journal has been trimmed, SQLite has reused its log, and the file journal has a second segment.</summary>
    public static async Task<KilledNode> CreateAsync(JournalKind journal)
    {
        var cluster = TestCluster.Start(new TestClusterOptions
        {
            Nodes = 2,
            Journal = journal,
            Overrides = "akka-raft.snapshot-entries = 100\nakka.persistence.journal.file-journal.segment-size = 64KiB",
        });
        try
        {
            for (var i = 0; i < 250; i++)
            {
                await cluster.SetAsync($"key {i % 10}", new string('v', i < 240 ? 400 : 10));
            }

            var status = await Eventually.GetAsync("the node to finish its writes", async () =>
                await cluster.Client.StatusAsync(cluster.Contacts[0]) is { PendingSnapshotOperations: 0, PendingWrites: 0 } idle
                    ? idle
                    : null);
            await cluster.KillAllAsync();
            var node = new KilledNode(cluster, status.LastLogIndex);
            Folders.Copy(node.Folder, node.Original);
            return node;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Puts the files back as the node left them.</summary>
    public void Reset()
    {
        Directory.Delete(Folder, recursive: true);
        Folders.Copy(Original, Folder);
    }

    /// <summary>Opens the data directory and starts the server as the program does. Returns the last index of its log.</summary>
    /// <exception cref="DataDamagedException">The server found damage.</exception>
    public async Task<LogIndex> StartAsync()
    {
        using var directory = _node.LockDirectory();
        directory.OpenJournal();
        var system = ActorSystem.Create(
            ContactPoint.SystemName, ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(_node.Config), .. _node.Setups]));
        try
        {
            return await LastIndexAsync(system);
        }
        finally
        {
            await system.Terminate();
        }
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private async Task<LogIndex> LastIndexAsync(ActorSystem system)
    {
        var timeout = TimeSpan.FromSeconds(30);
        var raft = ConfiguredServer.CreateActor(system, () => new KeyValueStore(), new ServerSetup(_node.Server));
        await Raft.WhenStarted(raft).WaitAsync(timeout);
        var status = await Eventually.GetAsync("the server's status", async () =>
            (await raft.Ask<Raft.StatusReply>(new Raft.Status(), timeout)).Status is { DownReason: null } up ? up : null);
        return status.LastLogIndex;
    }
}
