using System.Text.Json;
using AkkaRaft.EndToEnd.Upgrades;
using AkkaRaft.Journal;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Migrations;

/// <summary>Three processes that keep their directories and ports when their build changes. It remembers what it has written.</summary>
internal abstract class MigratingCluster(ITestOutputHelper output) : IAsyncDisposable
{
    public static readonly int[] All = [0, 1, 2];

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<int, RunningProgram> _latest = [];
    private readonly List<(string Name, RunningProgram Process)> _started = [];

    /// <summary>What all processes have printed, including those that have ended.</summary>
    public IEnumerable<string> Lines => _started.SelectMany(each => each.Process.Lines);

    public string Folder => _folder.Path;

    public RunningProgram this[int node] => _latest[node];

    public abstract string DirectoryOf(int node);

    /// <summary>Waits until these nodes serve.</summary>
    public abstract Task WhenReadyAsync(params int[] nodes);

    /// <summary>Changes the contents, and returns once the cluster has acknowledged all changes.</summary>
    public abstract Task WriteAsync();

    public abstract Task TakeSnapshotAsync(int node);

    /// <summary>Returns what would change if a node started over, and copied the data from the others.</summary>
    public abstract Task<string[]> IdentitiesAsync();

    /// <summary>Asserts that the contents are exactly what has been written, and that all three nodes have them.</summary>
    public abstract Task AssertContentsAsync();

    /// <summary>Starts nodes with a former build, or with today's if that is null.</summary>
    public void Start(ReleasedBuild? build, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            _latest[node] = Launch(build, node);
            _started.Add(($"Node {node} with {(build is null ? "today's" : "the former")} build", _latest[node]));
        }
    }

    /// <summary>Starts nodes as <see cref="Start"/> does, and waits until they serve.</summary>
    public Task StartAsync(ReleasedBuild? build, params int[] nodes)
    {
        Start(build, nodes);
        return WhenReadyAsync(nodes);
    }

    /// <summary>Shuts a node down gracefully.</summary>
    public async Task StopAsync(int node)
    {
        var exitCode = await this[node].TerminateAsync();
        Assert.True(exitCode == 0, $"Node {node} has stopped with the exit code {exitCode}:\n{this[node].LastLines}");
    }

    /// <summary>Sends SIGKILL to all of them before it waits for any.</summary>
    public void Kill(params int[] nodes)
    {
        Array.ForEach(nodes, node => this[node].Kill());
        Array.ForEach(nodes, node => this[node].Dispose());
    }

    public int FormatOf(int node)
    {
        var identity = JsonElement.Parse(File.ReadAllBytes(Path.Combine(DirectoryOf(node), "identity.json")));
        return identity.EnumerateObject().Single(field => field.Name.Equals("format", StringComparison.OrdinalIgnoreCase)).Value.GetInt32();
    }

    public string[] Find(int node, string pattern) =>
        Directory.GetFileSystemEntries(DirectoryOf(node), pattern, SearchOption.AllDirectories);

    /// <summary>A repair from the other nodes would hide a directory that the migration has damaged.</summary>
    public void AssertNothingWasRepaired() => Assert.All(All, node => Assert.Empty(Find(node, $"*{IJournalFiles.SetAsideMark}*")));

    public virtual ValueTask DisposeAsync()
    {
        foreach (var (name, process) in _started)
        {
            process.Dispose();
            output.WriteLine($"{name}:\n{process.LastLines}\n");
        }

        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    protected abstract RunningProgram Launch(ReleasedBuild? build, int node);
}
