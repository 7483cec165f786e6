using AkkaRaft.Data;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Testing;
using Microsoft.Data.Sqlite;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>The four ways to run a server.</summary>
public enum NodeKind
{
    Program,
    Host,
    Region,
    Plain,
}

/// <summary>The nodes 0, 1 and 2 of one kind, as an operator sees them. They keep a list of names.</summary>
internal abstract class ThreeNodes : IAsyncDisposable
{
    public static readonly int[] All = [0, 1, 2];

    // These apply to the nodes that are started afterwards.

    /// <summary>The name of the cluster or the region.</summary>
    public string Name { get; set; } = "guests";

    public string Journal { get; set; } = HostCluster.Sqlite;

    public bool Repairs { get; set; } = true;

    public string Hocon { get; set; } = "";

    /// <summary>What the nodes have logged.</summary>
    protected abstract IEnumerable<string> Log { get; }

    /// <summary>The options with which <c>akkaraft</c> reaches the servers that have the list.</summary>
    protected abstract string[] Target { get; }

    public static ThreeNodes Of(NodeKind kind) => kind switch
    {
        NodeKind.Program => new ProgramNodes(),
        NodeKind.Host => new HostNodes(),
        NodeKind.Plain => new PlainNodes(),
        _ => new RegionNodes(),
    };

    public abstract string PathOf(string name);

    public string DirectoryOf(int node) => PathOf(IdOf(node));

    /// <summary>Starts a node, and waits for nothing.</summary>
    public abstract void Launch(int node);

    /// <summary>Starts nodes, and waits until they are ready.</summary>
    public async Task StartAsync(params int[] nodes)
    {
        Array.ForEach(nodes, Launch);
        await Task.WhenAll(nodes.Select(node => AwaitReadyAsync(node)));
    }

    /// <summary>Starts a node that must end by itself, and returns the reason.</summary>
    public abstract Task<string> RefusalAsync(int node);

    public abstract Task KillAsync(params int[] nodes);

    public abstract Task AddAsync(int node, string name);

    public abstract Task<string[]> ReadAsync(int node);

    /// <summary>Asks the health checks of a kind: <c>live</c> or <c>ready</c>.</summary>
    public abstract Task<(bool Passes, string Words)> ProbeAsync(int node, string kind);

    public Task AwaitReadyAsync(int node, string warning = "") => AwaitProbeAsync(node, "ready", passes: true, warning);

    public Task AwaitNotReadyAsync(int node, string why) => AwaitProbeAsync(node, "ready", passes: false, why);

    public Task AwaitLiveAsync(int node) => AwaitProbeAsync(node, "live", passes: true, words: "");

    public Task AwaitHistoryAsync(int node) =>
        Eventually.IsTrueAsync($"the stored history of {IdOf(node)}", () => DirectoryIdentity.Read(DirectoryOf(node)).History != 0);

    public Task AwaitLogAsync(string words) => Eventually.IsTrueAsync(
        () => $"the log to say '{words}'. {LastLines()}", () => Task.FromResult(Log.Any(line => line.Contains(words))));

    public Task<CommandLineRun> RunAsync(params string[] command) => CommandLineRun.RunAsync([.. command, "--timeout", "45", .. Target]);

    /// <summary>Runs a command that must succeed. If it does not, the nodes' log usually says why.</summary>
    public async Task<string> OutputAsync(params string[] command)
    {
        var run = await RunAsync(command);
        Assert.True(run.ExitCode == 0, $"Exit code {run.ExitCode}. It printed: {run.Output}{run.Error}{LastLines()}");
        return run.Output;
    }

    /// <summary>Stops all nodes. Only node 0 then has "bob" and "bea": node 1 has missed them, and node 2 is an older copy.</summary>
    public async Task RollBackTwoWritesAsync()
    {
        await KillAsync(1, 2);
        Folders.Copy(DirectoryOf(2), PathOf("copy"));
        Launch(2);
        await AddAsync(0, "bob");

        // Node 0 stores this write only after it has learned that the one before is committed.
        await AddAsync(0, "bea");
        await KillAsync(0, 2);
        Directory.Delete(DirectoryOf(2), recursive: true);
        Directory.Move(PathOf("copy"), DirectoryOf(2));
    }

    /// <summary>Runs statements in the journal of node 0, and keeps their locks until the connection is disposed.</summary>
    public SqliteConnection Execute(string statements)
    {
        var connection = new SqliteConnection($"Data Source={SqliteFile.PathIn(DirectoryOf(0))};Pooling=False");
        connection.Open();
        SqliteFile.Scalar(connection, statements);
        return connection;
    }

    public abstract ValueTask DisposeAsync();

    protected static string IdOf(int node) => $"node{node + 1}";

    private Task AwaitProbeAsync(int node, string kind, bool passes, string words)
    {
        (bool Passes, string Words) last = default;
        return Eventually.IsTrueAsync(() => $"{IdOf(node)}'s check '{kind}' to be {(passes, words)}, not {last}. {LastLines()}", async () =>
        {
            last = await ProbeAsync(node, kind);
            return last.Passes == passes && last.Words.Contains(words);
        });
    }

    private string LastLines() => $"The log ends with: {string.Join('\n', Log.TakeLast(20))}";
}
