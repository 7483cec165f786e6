using System.Diagnostics;
using AkkaRaft.Benchmarks.Load;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>A node's own report of its state.</summary>
/// <param name="IsLeader">Whether it leads.</param>
/// <param name="Applied">How far it has applied the log.</param>
/// <param name="Term">The latest term that it has seen.</param>
internal sealed record NodeState(bool IsLeader, ulong Applied, ulong Term);

/// <summary>Three nodes of a system as processes of this machine, with data in a temporary folder.</summary>
internal abstract class BenchmarkCluster : IAsyncDisposable
{
    /// <summary>The key that <see cref="SecondsToWriteAsync"/> sets.</summary>
    public const string FirstKey = "first";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromMinutes(10);
    private readonly RunningProgram?[] _processes = new RunningProgram?[ClusterSettings.Nodes];

    protected BenchmarkCluster(SystemUnderTest system, ClusterSettings settings)
    {
        System = system;
        Settings = settings;
        var name = $"akkaraft-benchmark-{Guid.NewGuid():n}";
        Folder = Directory.CreateDirectory(Path.GetFullPath(Path.Combine(settings.Directory ?? Path.GetTempPath(), name))).FullName;
        Certificates = settings.Tls ? Certificates.Issue(Path.Combine(Folder, "certificates"), settings) : null;
    }

    /// <summary>The system under test.</summary>
    public SystemUnderTest System { get; }

    /// <summary>The settings that the cluster was created with.</summary>
    public ClusterSettings Settings { get; }

    /// <summary>Where clients reach the nodes.</summary>
    public abstract IReadOnlyList<string> Contacts { get; }

    /// <summary>The process ids.</summary>
    public IReadOnlyList<int> ProcessIds =>
        [.. _processes.OfType<RunningProgram>().Where(process => !process.HasExited).Select(process => process.Id)];

    /// <summary>The folder with the nodes' data.</summary>
    public string Folder { get; }

    /// <summary>The files for TLS; null without it.</summary>
    public Certificates? Certificates { get; }

    /// <summary>The scheme of the URLs of etcd's API.</summary>
    protected string Scheme => Settings.Tls ? "https" : "http";

    /// <summary>Prepares a cluster and starts nothing yet.</summary>
    public static BenchmarkCluster Create(SystemUnderTest system, ClusterSettings settings) =>
        system.Kind == SystemKind.Etcd ? new EtcdCluster(system, settings) : new AkkaRaftCluster(system, settings);

    /// <summary>Starts a cluster and waits until it answers.</summary>
    public static async Task<BenchmarkCluster> StartAsync(SystemUnderTest system, ClusterSettings settings, CancellationToken cancellation)
    {
        var cluster = Create(system, settings);
        try
        {
            cluster.StartNodes();
            await cluster.FormAsync();
            await cluster.WaitUntilReadyAsync(cancellation);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts all nodes.</summary>
    public void StartNodes()
    {
        for (var node = 0; node < _processes.Length; node++)
        {
            StartNode(node);
        }
    }

    /// <summary>Forms a new cluster from the running nodes, unless they do that by themselves.</summary>
    public virtual Task FormAsync() => Task.CompletedTask;

    /// <summary>Starts all nodes, and returns the time until a write is acknowledged.</summary>
    public async Task<double> SecondsToWriteAsync(CancellationToken cancellation)
    {
        await using var client = await ConnectAsync();
        var started = Stopwatch.GetTimestamp();
        StartNodes();
        await WaitAsync($"a first write to {System.Label}", WriteAsync, cancellation);
        return Stopwatch.GetElapsedTime(started).TotalSeconds;

        async Task<bool> WriteAsync()
        {
            await client.SetAsync(FirstKey, "value"u8.ToArray(), cancellation);
            return true;
        }
    }

    /// <summary>Starts a node on its existing data.</summary>
    public void StartNode(int node)
    {
        _processes[node]?.Dispose();
        var (program, arguments) = CommandOf(node);
        string[] command = [program, .. arguments];
        _processes[node] = new RunningProgram("", Settings.Machines?[node].Enter(command) ?? command, ClusterSettings.NodeEnvironment);
    }

    /// <summary>Ends a node's process as <c>kill -9</c> does, and waits until it is gone.</summary>
    public async Task KillAsync(int node)
    {
        var process = _processes[node]!;
        process.Kill();
        await process.ExitCodeAsync();
        process.Dispose();
        _processes[node] = null;
    }

    /// <summary>Ends all nodes as <c>kill -9</c> does, and waits until they are gone.</summary>
    public Task KillAllAsync() => Task.WhenAll(Enumerable.Range(0, ClusterSettings.Nodes).Select(KillAsync));

    /// <summary>Waits until a linearizable read is answered.</summary>
    public async Task WaitUntilReadyAsync(CancellationToken cancellation)
    {
        await using var client = await ConnectAsync();
        await WaitAsync($"a first answer of {System.Label}", async () =>
        {
            await client.GetAsync("no such key", cancellation);
            return true;
        }, cancellation);
    }

    /// <summary>Waits for a condition, and retries after failures.</summary>
    public async Task WaitAsync(string what, Func<Task<bool>> condition, CancellationToken cancellation)
    {
        var (watch, last) = (Stopwatch.StartNew(), default(Exception));
        while (watch.Elapsed < ReadyTimeout)
        {
            cancellation.ThrowIfCancellationRequested();
            if (_processes.FirstOrDefault(process => process is { HasExited: true }) is { } ended)
            {
                throw new BenchmarkException($"A node of {System.Label} has ended:\n{ended.LastLines}");
            }

            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (Exception failure) when (StoreFailures.IsFailure(failure) && !cancellation.IsCancellationRequested)
            {
                last = failure;
            }

            await Task.Delay(Interval, cancellation);
        }

        throw new BenchmarkException($"Waited {ReadyTimeout.TotalSeconds:0} s in vain for {what}: {last?.Message}", last);
    }

    /// <summary>The leader's index among the nodes.</summary>
    public async Task<int> LeaderAsync(CancellationToken cancellation)
    {
        var leader = -1;
        await WaitAsync($"a leader of {System.Label}", async () =>
        {
            for (var node = 0; node < ClusterSettings.Nodes && leader < 0; node++)
            {
                leader = await TryStateAsync(node, cancellation) is { IsLeader: true } ? node : -1;
            }

            return leader >= 0;
        }, cancellation);
        return leader;
    }

    /// <summary>The highest term of any node. Each election raises it.</summary>
    public async Task<ulong> TermAsync(CancellationToken cancellation)
    {
        var states = await Task.WhenAll(Enumerable.Range(0, ClusterSettings.Nodes).Select(node => TryStateAsync(node, cancellation)));
        return states.Max(state => state?.Term ?? 0);
    }

    /// <summary>Waits until all nodes have applied what the leader has applied now.</summary>
    public async Task WaitUntilAppliedAsync(CancellationToken cancellation)
    {
        var leader = await StateAsync(await LeaderAsync(cancellation), cancellation);
        await WaitAsync($"the nodes of {System.Label} to apply {leader.Applied}", async () =>
        {
            var states = await Task.WhenAll(Enumerable.Range(0, ClusterSettings.Nodes).Select(node => TryStateAsync(node, cancellation)));
            return states.All(state => state?.Applied >= leader.Applied);
        }, cancellation);
    }

    /// <summary>Opens a client of the cluster in this process.</summary>
    public virtual Task<IStoreClient> ConnectAsync() => Task.FromResult(StoreClient.Open(System.Kind, Contacts, Certificates));

    /// <summary>The addresses that a load client connects to.</summary>
    public virtual Task<IReadOnlyList<string>> LoadContactsAsync(CancellationToken cancellation) => Task.FromResult(Contacts);

    /// <summary>The shell command with which an operator saves a backup from the first node, with TLS.</summary>
    public abstract string BackupCommand(string file);

    /// <summary>Asks a node for its state. Fails if it does not answer.</summary>
    public abstract Task<NodeState> StateAsync(int node, CancellationToken cancellation);

    /// <summary>How often all nodes have synced their logs, by their own count; null if they do not count syncs.</summary>
    public virtual Task<long?> CountedSyncsAsync(CancellationToken cancellation) => Task.FromResult<long?>(null);

    /// <summary>Kills the running nodes, and removes the data.</summary>
    public virtual ValueTask DisposeAsync()
    {
        foreach (var process in _processes.OfType<RunningProgram>())
        {
            process.Dispose();
        }

        Directory.Delete(Folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>The program and the arguments of a node.</summary>
    protected abstract (string Program, IReadOnlyList<string> Arguments) CommandOf(int node);

    private async Task<NodeState?> TryStateAsync(int node, CancellationToken cancellation)
    {
        try
        {
            return await StateAsync(node, cancellation);
        }
        catch (Exception failure) when (StoreFailures.IsFailure(failure) && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
