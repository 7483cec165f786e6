using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>The two builds of an upgrade.</summary>
internal enum Build
{
    Released,
    Today,
}

/// <summary>
/// Processes of which each runs either build, on the same files and with the same settings. The founders are numbered from 1. The node
/// after them is the <see cref="Newcomer"/>.
/// </summary>
internal abstract class MixedCluster(ReleasedBuild released, int size) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<int, RunningProgram> _processes = [];
    private readonly Dictionary<int, Build> _builds = [];
    private readonly int _firstPort = Ports.Row(size + 1);
    private readonly List<ReplicaGroup> _groups = [];
    private ClusterConnection? _connection;

    public IReadOnlyList<int> Founders { get; } = [.. Enumerable.Range(1, size)];

    /// <summary>The node that is set up to join the founders.</summary>
    public int Newcomer => Founders.Count + 1;

    /// <summary>The founders' Raft groups, once <see cref="FormAsync"/> has found them.</summary>
    public IReadOnlyList<ReplicaGroup> Groups => _groups;

    /// <summary>The end of each node's output, for a failure message.</summary>
    public string Logs => string.Join("\n\n", _processes.Select(node => $"node {node.Key}, {_builds[node.Key]}:\n{node.Value.LastLines}"));

    /// <summary>The command of <c>akkaraft</c> that the guide runs before it stops the next node.</summary>
    public abstract string[] HealthCommand { get; }

    /// <summary>The command of <c>akkaraft</c> that shows the nodes' warnings.</summary>
    public abstract string[] StatusCommand { get; }

    protected ReleasedBuild Released => released;

    /// <summary>The nodes' working directory.</summary>
    protected string Folder => _folder.Path;

    protected ClusterConnection Connection =>
        _connection ??= ClusterConnection.Start([.. Founders.Select(ContactOf)], Eventually.Timeout, isForOneCommand: true);

    /// <summary>The folder of the nodes' project.</summary>
    protected abstract string Project { get; }

    protected abstract string SystemName { get; }

    /// <summary>The first argument of a <see cref="CountingClient"/>.</summary>
    protected abstract string ClientKind { get; }

    public int PortOf(int node) => _firstPort + node - 1;

    public string AddressOf(int node) => ContactPoint.AddressAt("127.0.0.1", PortOf(node), tls: false, SystemName);

    public abstract IReadOnlyList<string> DataDirectoriesOf(int node);

    /// <summary>Starts the founders with the released build, and waits until they are healthy.</summary>
    public async Task FormAsync()
    {
        foreach (var node in Founders)
        {
            Start(node, Build.Released);
        }

        foreach (var replicas in await FindReplicasAsync())
        {
            _groups.Add(new ReplicaGroup(Connection.To([.. replicas.Values]), replicas));
        }

        await AwaitHealthAsync();
    }

    public RunningProgram Start(int node, Build build)
    {
        _processes.GetValueOrDefault(node)?.Dispose();
        _builds[node] = build;
        _processes[node] = new RunningProgram(Folder, ["dotnet", AssemblyOf(Project, build), .. ArgumentsOf(node)]);
        return _processes[node];
    }

    public async Task StopAsync(int node) => Assert.Equal(0, await _processes[node].TerminateAsync());

    /// <summary>Waits until any one founder may stop.</summary>
    public virtual Task AwaitHealthAsync() => Task.WhenAll(Groups.Select(group => group.AwaitHealthAsync()));

    /// <summary>Asserts that today's client can do without the commands that the released build does not read.</summary>
    public virtual Task AssertNewCommandsWaitAsync(bool isLeaderUpgraded) => Task.CompletedTask;

    public Build BuildOf(int node) => _builds[node];

    /// <summary>Waits until an upgraded node warns that another one has an older format, or until it no longer does.</summary>
    public abstract Task AwaitWarningAsync(int node, bool isExpected);

    /// <summary>Asserts that the running <see cref="Newcomer"/> cannot join, and that an operator gets the reason.</summary>
    public abstract Task AssertNewcomerIsRefusedAsync(string reason);

    /// <summary>Asserts that the running <see cref="Newcomer"/> joins and catches up.</summary>
    public abstract Task AssertNewcomerIsAdmittedAsync();

    public CountingClient StartClient(Build build, string prefix) =>
        new(AssemblyOf(CountingClient.Project, build), ClientKind, prefix, Founders.Select(ContactOf));

    /// <summary>Runs a build's <c>akkaraft</c> against the founders.</summary>
    public Task<CommandLineRun> RunAsync(Build build, params string[] command) => CommandLineRun.RunOtherAsync(
        "dotnet",
        [AssemblyOf(ReleasedBuild.ProgramProject, build), .. command, "--timeout", "60", "--contact", .. Founders.Select(AddressOf)]);

    public async ValueTask DisposeAsync()
    {
        foreach (var group in _groups)
        {
            await group.DisposeAsync();
        }

        if (_connection is not null)
        {
            await _connection.DisposeAsync();
        }

        foreach (var process in _processes.Values)
        {
            process.Dispose();
        }

        _folder.Dispose();
    }

    protected abstract string[] ArgumentsOf(int node);

    /// <summary>Returns the actor paths of each group's replicas, by their nodes.</summary>
    protected abstract Task<IReadOnlyList<Dictionary<int, string>>> FindReplicasAsync();

    /// <summary>Where clients reach a node.</summary>
    protected virtual string ContactOf(int node) => ContactPoint.Parse(AddressOf(node));

    private string AssemblyOf(string project, Build build)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        return build == Build.Released
            ? released.AssemblyOf(project)
            : Path.Combine(Checkout.Root, project, "bin", configuration, "net10.0", $"{Path.GetFileName(project)}.dll");
    }
}
