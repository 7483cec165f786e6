using AkkaRaft.EndToEnd.Network;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>The options of a cluster of processes.</summary>
internal sealed record TestClusterOptions
{
    public int Nodes { get; init; } = 3;

    public string ClusterId { get; init; } = "end-to-end";

    /// <summary>The kind of journal that the nodes use.</summary>
    public JournalKind Journal { get; init; }

    /// <summary>Additional HOCON for all nodes.</summary>
    public string Overrides { get; init; } = "";

    /// <summary>Additional environment variables for all nodes.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>The certificates of a cluster with TLS. The caller still owns them.</summary>
    public TestTls? Tls { get; init; }

    /// <summary>Whether the nodes reach each other through a network that can be broken.</summary>
    public bool WithNetwork { get; init; }

    /// <summary>Whether each node serves etcd clients, on a port that stays the same across restarts.</summary>
    public bool WithEtcd { get; init; }

    /// <summary>
    /// The folder for the nodes' files, which is kept. If null, they go to a temporary folder that is removed with the cluster.
    /// </summary>
    public string? Folder { get; init; }

    /// <summary>Receives each line that a node prints, with the node's name.</summary>
    public Action<string, string> Output { get; init; } = (_, _) => { };
}

/// <summary>Real node processes, each with its own data.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    /// <summary>Keeps a busy machine from causing an election, for clients that do not retry.</summary>
    public const string NoElections = "akka-raft { election-timeout-min = 3s, election-timeout-max = 5s }\n";

    /// <summary>Small enough that tests fill many of them.</summary>
    private const string SmallSegments = "akka.persistence.journal.file-journal.segment-size = 256KiB\n";

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(30);
    private readonly TestClusterOptions _options;
    private readonly TemporaryFolder? _temporaryFolder;
    private readonly TestNetwork? _network;
    private readonly List<LocalNode> _nodes;
    private readonly List<NodeProcess?> _processes;
    private readonly List<int> _etcdPorts = [];

    private TestCluster(TestClusterOptions options)
    {
        _options = options;
        _temporaryFolder = options.Folder is null ? new TemporaryFolder() : null;
        Folder = options.Folder ?? _temporaryFolder!.Path;
        var ports = Ports.Free(2 * options.Nodes);
        _nodes = [.. ClusterFiles.Write(
            Folder, [.. ports.Take(options.Nodes)], Folder, _options.ClusterId, $"{Overrides}\n{options.Tls?.Overrides}",
            options.Tls is not null, options.Journal)];
        ListeningPorts = [.. ports.Skip(options.WithNetwork ? options.Nodes : 0).Take(options.Nodes)];
        if (options.WithNetwork)
        {
            _network = new TestNetwork(AssociateFrame.Identify(Nodes.Index().ToDictionary(at => ports[at.Index], at => at.Item.Name)));
            for (var i = 0; i < options.Nodes; i++)
            {
                _network.Add(Nodes[i].Name, ports[i], ports[options.Nodes + i]);
                ListenElsewhere(Nodes[i], ports[i], ports[options.Nodes + i]);
            }
        }

        _nodes.ForEach(GiveEtcdPort);
        _processes = [.. new NodeProcess?[options.Nodes]];
        Session = StartSession(TimeSpan.FromSeconds(60));
    }

    /// <summary>The nodes keep the shipped election timeouts. Shorter ones would cause elections whenever the machine is busy.</summary>
    private string Overrides => (_options.Journal == JournalKind.Files ? SmallSegments : "") + _options.Overrides;

    /// <summary>All nodes, running or not.</summary>
    public IReadOnlyList<LocalNode> Nodes => _nodes;

    /// <summary>The nodes' contact points.</summary>
    public IReadOnlyList<string> Contacts => [.. Nodes.Select(node => node.Contact)];

    /// <summary>The ports that the first nodes listen on. A connection to one of them bypasses the <see cref="Network"/>.</summary>
    public IReadOnlyList<int> ListeningPorts { get; }

    /// <summary>Where etcd clients reach the nodes, as <c>http://127.0.0.1:PORT</c>.</summary>
    public IReadOnlyList<string> EtcdUrls => [.. _etcdPorts.Select(port => $"http://127.0.0.1:{port}")];

    /// <summary>The folder with the nodes' files, and a subfolder for each node's data.</summary>
    public string Folder { get; }

    /// <summary>The network between the nodes, if the test controls it.</summary>
    public TestNetwork Network => _network ?? throw new InvalidOperationException("The cluster was started without a network.");

    /// <summary>A client of all nodes.</summary>
    public ClusterConnection Session { get; }

    public RaftClient Client => Session.Client;

    /// <summary>Starts another client of all nodes.</summary>
    public ClusterConnection StartSession(TimeSpan timeout) => ClusterConnection.Start(Contacts, timeout, _options.Tls?.Identity());

    /// <summary>Sets a key, and retries if the outcome is unknown. On a busy machine, a leader may step down.</summary>
    public Task SetAsync(string key, string value) =>
        Eventually.IsTrueAsync($"the write of '{key}' to be acknowledged", async () =>
        {
            try
            {
                await Session.KeyValue.SetAsync(key, value);
                return true;
            }
            catch (ProposalIndeterminateException)
            {
                return false;
            }
        });

    /// <summary>Starts a process for each node; does not wait for a leader.</summary>
    public static TestCluster Start(int nodes = 3, string overrides = "") =>
        Start(new TestClusterOptions { Nodes = nodes, Overrides = overrides });

    /// <summary>Starts a process for each node; does not wait for a leader.</summary>
    public static TestCluster Start(TestClusterOptions options)
    {
        var cluster = Prepare(options);
        for (var node = 0; node < options.Nodes; node++)
        {
            cluster.StartNode(node);
        }

        return cluster;
    }

    /// <summary>Starts nodes that serve etcd clients, and waits until all are healthy.</summary>
    public static async Task<TestCluster> StartWithEtcdAsync(int nodes = 3, string overrides = "")
    {
        var cluster = Start(new TestClusterOptions { Nodes = nodes, Overrides = overrides, WithEtcd = true });
        try
        {
            await Task.WhenAll(Enumerable.Range(0, nodes).Select(cluster.WaitForEtcdAsync));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until a node can serve etcd clients.</summary>
    public async Task WaitForEtcdAsync(int node)
    {
        using var http = new HttpClient();
        await Eventually.IsTrueAsync($"{Nodes[node].Name} to serve etcd clients", async () =>
        {
            Assert.True(IsRunning(node), $"{Nodes[node].Name} has stopped: {LastLines(node)}");
            try
            {
                using var response = await http.GetAsync(new Uri($"{EtcdUrls[node]}/health"));
                return response.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });
    }

    /// <summary>Writes the nodes' files and starts none yet.</summary>
    public static TestCluster Prepare(TestClusterOptions options) => new(options);

    /// <summary>Makes each node serve HTTP from its next start.</summary>
    /// <returns>The nodes' ports.</returns>
    public int[] ServeHttp()
    {
        int[] ports = [.. Ports.Free(Nodes.Count)];
        foreach (var (node, port) in ports.Index())
        {
            File.AppendAllText(Nodes[node].ConfigFile, $"akkaraft.http.port = {port}\n");
        }

        return ports;
    }

    /// <summary>Starts a node on an empty disk: its process is killed, and its data directory deleted.</summary>
    public async Task LoseDiskAsync(int node)
    {
        await KillAsync(node);
        Directory.Delete(DataFolder(node), recursive: true);
        StartNode(node);
    }

    /// <summary>Starts a node that waits to be added to the cluster.</summary>
    /// <param name="name">Its name. The default is an unused one.</param>
    /// <param name="dataRoot">The subfolder of the cluster's folder that holds its data directory.</param>
    /// <returns>The node's index.</returns>
    public int StartJoiningNode(string? name = null, string dataRoot = "")
    {
        var place = _nodes.Count;
        var (port, root) = (Ports.Free(1)[0], Path.Combine(Folder, dataRoot));
        name ??= $"node{place + 1}";
        var members = $"join = on\n  members = [{{ id = {name}, address = \"{ContactPoint.AddressAt("127.0.0.1", port, tls: false)}\" }}]";
        _nodes.Add(ClusterFiles.WriteNode(Folder, name, port, root, _options.ClusterId, members, Overrides, tls: false, _options.Journal));
        GiveEtcdPort(_nodes[place]);
        _processes.Add(null);
        StartNode(place);
        return place;
    }

    /// <summary>Starts a stopped node with its data at another address.</summary>
    /// <returns>The address.</returns>
    public string MoveNode(int node)
    {
        var former = Nodes[node];
        var (formerPort, port) = ($"{new Uri(former.Contact).Port}", $"{Ports.Free(1)[0]}");
        File.WriteAllText(former.ConfigFile, File.ReadAllText(former.ConfigFile).Replace(formerPort, port));
        _nodes[node] = former with { Contact = former.Contact.Replace(formerPort, port) };
        StartNode(node);
        return ContactPoint.ShortName(_nodes[node].Contact);
    }

    /// <summary>Asks a node's process to shut down gracefully, and waits for it to exit.</summary>
    public async Task StopAsync(int node)
    {
        _processes[node]!.AskToStop();
        await _processes[node]!.WaitForExitAsync(ExitTimeout);
    }

    /// <summary>Starts a node's process.</summary>
    /// <param name="node">The node's index.</param>
    /// <param name="crashAt">The point at which it kills itself, as in <c>AKKARAFT_CRASH_AT</c>; null for none.</param>
    public void StartNode(int node, string? crashAt = null)
    {
        var before = _processes[node];
        _processes[node] = null;
        before?.Dispose();
        var environment = _options.Environment.ToDictionary();
        if (crashAt is not null)
        {
            environment["AKKARAFT_CRASH_AT"] = crashAt;
        }

        _processes[node] = Launcher.Start(() => new NodeProcess(Nodes[node], _options.Output, environment));
    }

    public bool IsRunning(int node) => _processes[node] is { IsRunning: true };

    /// <summary>Ends a node's process with SIGKILL and waits until it is gone.</summary>
    public async Task KillAsync(int node)
    {
        var process = _processes[node]!;
        process.Kill();
        await process.WaitForExitAsync(ExitTimeout);
    }

    /// <summary>Ends all processes with SIGKILL at once.</summary>
    public async Task KillAllAsync()
    {
        foreach (var process in _processes)
        {
            process!.Kill();
        }

        await Task.WhenAll(_processes.Select(process => process!.WaitForExitAsync(ExitTimeout)));
    }

    /// <summary>Pauses a node's process.</summary>
    public void Pause(int node) => _processes[node]!.Pause();

    /// <summary>Resumes a paused process.</summary>
    public void Resume(int node) => _processes[node]!.Resume();

    /// <summary>Waits until a node's process has ended by itself.</summary>
    /// <returns>Whether it did in time.</returns>
    public async Task<bool> HasEndedAsync(int node, TimeSpan within)
    {
        using var deadline = new CancellationTokenSource(within);
        return await _processes[node]!.HasEndedAsync(deadline.Token);
    }

    /// <summary>The id of a node's process.</summary>
    public int ProcessId(int node) => _processes[node]!.Id;

    /// <summary>The folder with a node's data.</summary>
    public string DataFolder(int node) => Path.Combine(Folder, Nodes[node].Name);

    /// <summary>The segments of a node's journal, in order.</summary>
    public IReadOnlyList<string> Segments(int node) =>
        AkkaRaft.Journal.Files.LogFolder.Segments(Path.Combine(DataFolder(node), "file-journal", Nodes[node].Name));

    /// <summary>The file of a node's journal.</summary>
    public string JournalFile(int node) => Path.Combine(Folder, Nodes[node].Name, "raft.db");

    /// <summary>A node's last lines of output, for a failure message.</summary>
    public string LastLines(int node) => string.Join('\n', _processes[node]?.LastLines ?? []);

    public async ValueTask DisposeAsync()
    {
        await Session.DisposeAsync();
        foreach (var process in _processes)
        {
            if (process is { IsRunning: true })
            {
                process.Kill();
                await process.WaitForExitAsync(ExitTimeout);
            }

            process?.Dispose();
        }

        _network?.Dispose();
        _temporaryFolder?.Dispose();
    }

    private void GiveEtcdPort(LocalNode node)
    {
        if (_options.WithEtcd)
        {
            _etcdPorts.Add(Ports.Free(1)[0]);
            File.AppendAllText(node.ConfigFile, $"\nakkaraft.etcd.port = {_etcdPorts[^1]}\n");
        }
    }

    // The node advertises its proxy's address, and listens on a port that only the proxy uses.
    private static void ListenElsewhere(LocalNode node, int publicPort, int listeningPort) => File.AppendAllText(
        node.ConfigFile,
        $$"""

        akka.remote.dot-netty.tcp {
          port = {{listeningPort}}
          public-hostname = "127.0.0.1"
          public-port = {{publicPort}}
        }

        """);
}
