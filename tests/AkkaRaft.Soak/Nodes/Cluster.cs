using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using AkkaRaft.Soak.Subjects;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;

namespace AkkaRaft.Soak.Nodes;

/// <summary>The answer of a node's health endpoint.</summary>
internal sealed record Probe(bool Passes, string Text);

/// <summary>The machines of a cluster, with their certificates, their network and their service manager.</summary>
internal sealed class Cluster : IDisposable
{
    /// <summary>Only a failing run waits this long, so it can allow for a busy machine.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    private readonly TestAuthority _authority = new("soak");
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly string _folder;
    private volatile ImmutableList<SoakNode> _members = [];
    private volatile Build _build = Build.First;
    private volatile bool _hasSlowDisks;
    private volatile bool _hasLostDisk;
    private int _created;

    public Cluster(string name, SoakOptions options, RunLog log)
    {
        Options = options;
        Log = log;
        _folder = Directory.CreateDirectory(Path.Combine(log.Folder, name)).FullName;
        Tls = new TestTls(_authority).WithClientRole();
        Network = new TestNetwork(IdentifyAsync);
    }

    public SoakOptions Options { get; }

    public RunLog Log { get; }

    public TestTls Tls { get; }

    public TestNetwork Network { get; }

    /// <summary>The nodes, from the oldest to the newest. That includes one that is being added or removed.</summary>
    public IReadOnlyList<SoakNode> Members => _members;

    /// <summary>The newest build that any node runs.</summary>
    public Build Build
    {
        get => _build;
        set => _build = value;
    }

    /// <summary>Whether nodes start with <c>Join</c>. The guide turns it on once the members have changed.</summary>
    public bool Joins { get; set; }

    /// <summary>The node whose disk was damaged. Damage can stay unnoticed, so no other disk may fail until this one is replaced.</summary>
    public SoakNode? Damaged { get; set; }

    /// <summary>Whether a fault delays the syncs of any node.</summary>
    public bool HasSlowDisks
    {
        get => _hasSlowDisks;
        set => _hasSlowDisks = value;
    }

    /// <summary>Whether a fault has wiped or damaged a disk, or has ended a node for good.</summary>
    public bool HasLostDisk
    {
        get => _hasLostDisk;
        set => _hasLostDisk = value;
    }

    public string FileOf(string name) => Path.Combine(_folder, name);

    /// <summary>Sets up a machine, and does not start it.</summary>
    public SoakNode Add()
    {
        var name = $"node{++_created}";
        var node = new SoakNode(name, FileOf($"{name}.log"), Log) { Build = Build };
        _authority.Issue(Tls.Folder, name);
        Network.Add(name, node.Ports.Public, node.Ports.Listening);
        Network.Add(name, node.Ports.PublicEtcd, node.Ports.ListeningEtcd);
        _members = _members.Add(node);
        return node;
    }

    public void Remove(SoakNode node)
    {
        _members = _members.Remove(node);
        Network.Remove(node.Name);
        node.Dispose();
        Damaged = Damaged == node ? null : Damaged;
    }

    public NodeSettings SettingsOf(SoakNode node) => new(Options, node.Name, node.Ports, node.Disk.DataDirectory, Tls.Folder)
    {
        Members = new(Members.ToDictionary(member => member.Name, member => member.Ports.Public)),
        Build = node.Build,
        Join = Joins,
    };

    public void Start(params IEnumerable<SoakNode> nodes)
    {
        foreach (var node in nodes)
        {
            Start(node, SettingsOf(node));
        }
    }

    /// <param name="node">A node that is not running.</param>
    /// <param name="settings">What it starts with, this time only.</param>
    /// <param name="crashAt">Where a Debug build kills itself, as in <c>AKKARAFT_CRASH_AT</c>.</param>
    public void Start(SoakNode node, NodeSettings settings, string? crashAt = null) => node.Start(
        Options.Subject == SubjectKind.Store
            ? [.. Akkaraft.Command, "node", "--config", StoreSubject.WriteConfig(this, settings)]
            : NodeHostCommand.CommandFor(settings),
        crashAt);

    /// <summary>Waits until nothing is in the way. Meanwhile it restarts nodes as a service manager would.</summary>
    /// <param name="what">What it waits for.</param>
    /// <param name="obstacle">Returns what is in the way, or null.</param>
    /// <exception cref="SoakFailure">The wait has timed out, or the run has failed for another reason.</exception>
    public async Task UntilAsync(string what, Func<Task<string?>> obstacle)
    {
        var waited = Stopwatch.StartNew();
        var nextReport = Timeout / 8;
        while (true)
        {
            await SuperviseAsync();
            Log.ThrowIfFailed();
            if (await obstacle() is not { } found)
            {
                return;
            }

            if (waited.Elapsed > Timeout)
            {
                throw new SoakFailure($"Waited {Timeout.TotalMinutes} minutes for {what}, but {found}");
            }

            if (waited.Elapsed > nextReport)
            {
                Log.Print($"  still waiting for {what}: {found}");
                nextReport *= 2;
            }

            await Task.Delay(PollInterval);
        }
    }

    /// <summary>Waits for a node's readiness check, as an orchestrator does in a rolling update.</summary>
    public Task AwaitReadyAsync(SoakNode node) =>
        UntilAsync($"{node} to be ready", async () => await ProbeAsync(node, "readyz") is { Passes: false } probe ? probe.Text : null);

    public async Task<Probe> ProbeAsync(SoakNode node, string path) => await TryProbeAsync(node, path) ?? new(false, "it does not answer");

    /// <summary>Ends all nodes, and copies their data next to their logs.</summary>
    public void KeepData()
    {
        SoakNode.Kill(Members);
        foreach (var node in Members.Where(node => Directory.Exists(node.Disk.DataDirectory)))
        {
            Folders.Copy(node.Disk.DataDirectory, FileOf(node.Name));
        }
    }

    public void Dispose()
    {
        SoakNode.Kill(Members);
        _members.ForEach(node => node.Dispose());
        Network.Dispose();
        _http.Dispose();
        Tls.Dispose();
        _authority.Dispose();
    }

    private async Task<Probe?> TryProbeAsync(SoakNode node, string path)
    {
        try
        {
            using var response = await _http.GetAsync(new Uri($"http://127.0.0.1:{node.Ports.Http}/{path}"));
            return new Probe(response.StatusCode == HttpStatusCode.OK, await response.Content.ReadAsStringAsync());
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return null;
        }
    }

    private async Task SuperviseAsync()
    {
        foreach (var node in Members)
        {
            if (node.HasEndedByItself && !node.MayStop)
            {
                Log.Fail($"{node} has ended by itself.");
            }
            else if (node.HasEndedByItself)
            {
                Restart(node, "it has ended");
            }
            else if (node.MayStop && await WhyNotLiveAsync(node) is { } reason)
            {
                Restart(node, $"its liveness check says: {reason}");
            }
        }
    }

    /// <summary>Like Kubernetes, it takes three failures in a row. A node that is starting on a busy machine can fail one.</summary>
    private async Task<string?> WhyNotLiveAsync(SoakNode node)
    {
        for (var failures = 1; await TryProbeAsync(node, "livez") is { Passes: false } probe; failures++)
        {
            if (failures == 3)
            {
                return probe.Text;
            }

            await Task.Delay(TimeSpan.FromSeconds(2));
        }

        return null;
    }

    private void Restart(SoakNode node, string reason)
    {
        Log.Print($"  the service manager restarts {node}, because {reason}");
        SoakNode.Kill(node);
        Start(node);
    }

    private Task<Caller?> IdentifyAsync(Socket connection, CancellationToken cancellationToken)
    {
        var names = new Dictionary<int, string>();
        foreach (var node in Members)
        {
            if (node.ProcessId is { } process)
            {
                names[process] = node.Name;
            }
        }

        var name = SocketOwners.Find(connection, names.Keys) is { } owner ? names[owner] : TestNetwork.Client;
        return Task.FromResult<Caller?>(new Caller(name, FirstBytes: []));
    }
}
