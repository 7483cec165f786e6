using System.Threading.Channels;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Dashboard;

/// <summary>The dashboard's actions on a local cluster.</summary>
internal sealed class ClusterControls : IAsyncDisposable
{
    /// <summary>About the transit time of one message.</summary>
    private const double StepMilliseconds = 40;

    private const double StepSpeed = 0.1;

    private readonly Lock _lock = new();
    private readonly Viewers _viewers;
    private readonly IReadOnlyList<NodeChannel> _channels;
    private readonly NodeView?[] _known;
    private readonly HashSet<(int, int)> _cut = [];
    private double _speed = 1;
    private LocalCluster? _cluster;
    private string _toldCluster = "";

    public ClusterControls(IReadOnlyList<LocalNode> nodes, Viewers viewers)
    {
        _viewers = viewers;
        _known = new NodeView?[nodes.Count];
        _channels = [.. nodes.Select((_, node) => new NodeChannel(() => OrderFor(node), view => OnView(node, view)))];
        Nodes = [.. nodes.Select((node, i) => node with { Settings = [.. node.Settings, _channels[i].Setting] })];
    }

    public IReadOnlyList<LocalNode> Nodes { get; }

    private LocalCluster Cluster => _cluster ?? throw new ControlException("The cluster is still starting.");

    public void Attach(LocalCluster cluster) => _cluster = cluster;

    public Channel<string> Open()
    {
        Channel<string> viewer;
        lock (_lock)
        {
            viewer = _viewers.Enter(
            [
                ClusterEvent(),
                .. _known.Index().Where(known => known.Item is not null).Select(known => NodeEvent(known.Index, known.Item!)),
            ]);
        }

        Update();
        return viewer;
    }

    public void Close(Channel<string> viewer)
    {
        _viewers.Leave(viewer);
        Update();
    }

    public void TellCluster()
    {
        lock (_lock)
        {
            var told = ClusterEvent();
            if (told != _toldCluster)
            {
                _toldCluster = told;
                _viewers.Publish(told);
            }
        }
    }

    public void Change(string name, string action)
    {
        lock (_lock)
        {
            var node = IndexOf(name);
            var process = Cluster.Processes[node];
            switch (action)
            {
                case "start" when process is { IsRunning: true, WasKilled: false }:
                    throw new ControlException($"{name} is already running.");
                case "start":
                    Cluster.Restart(node);
                    break;
                case "kill" or "pause" or "continue" when !process.IsRunning:
                    throw new ControlException($"{name} is not running.");
                case "kill":
                    process.Kill();
                    break;
                case "pause" when !ProcessSignals.AreThere:
                    throw new ControlException("Windows cannot pause a process.");
                case "pause":
                    process.Pause();
                    break;
                case "continue":
                    process.Resume();
                    break;
                default:
                    throw new ControlException($"Unknown action '{action}'. Use kill, pause, continue or start.");
            }
        }

        TellCluster();
    }

    public void Link(string one, string other, bool isCut)
    {
        lock (_lock)
        {
            var (a, b) = (IndexOf(one), IndexOf(other));
            if (a == b)
            {
                throw new ControlException($"{one} has no link to itself.");
            }

            var link = (Math.Min(a, b), Math.Max(a, b));
            _ = isCut ? _cut.Add(link) : _cut.Remove(link);
        }

        Update();
    }

    public void Run(double speed)
    {
        if (speed is not (>= 0 and <= 1))
        {
            throw new ControlException("The speed must be from 0 (paused) to 1 (real time).");
        }

        lock (_lock)
        {
            _speed = speed;
        }

        Update();
    }

    public void Restore()
    {
        lock (_lock)
        {
            _cut.Clear();
        }

        Run(1);
    }

    public void Step()
    {
        lock (_lock)
        {
            _speed = 0;
            foreach (var (node, channel) in _channels.Index())
            {
                channel.Send(OrderFor(node) with { StepMilliseconds = StepMilliseconds, StepSpeed = StepSpeed });
            }
        }

        TellCluster();
        _viewers.Publish(Viewers.EventOf("step", new { milliseconds = StepMilliseconds, speed = StepSpeed }));
    }

    public void Propose(string name, ProposedValue proposed)
    {
        if (proposed.Key is not { Length: > 0 } || proposed.Value is null)
        {
            throw new ControlException("A proposal needs a key and a value.");
        }

        lock (_lock)
        {
            var node = IndexOf(name);
            if (Cluster.Processes[node] is not { IsRunning: true, IsPaused: false })
            {
                throw new ControlException($"{name} is not running.");
            }

            _channels[node].Send(OrderFor(node) with { Propose = proposed });
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var channel in _channels)
        {
            await channel.DisposeAsync();
        }
    }

    private static string StateOf(NodeProcess process) =>
        process.WasKilled ? "killed" : !process.IsRunning ? "ended" : process.IsPaused ? "paused" : "running";

    private int IndexOf(string name)
    {
        var node = Nodes.ToList().FindIndex(each => each.Name == name);
        return node >= 0 ? node : throw new ControlException($"There is no node '{name}'.");
    }

    private void Update()
    {
        lock (_lock)
        {
            foreach (var (node, channel) in _channels.Index())
            {
                channel.Send(OrderFor(node));
            }
        }

        TellCluster();
    }

    private NodeOrder OrderFor(int node)
    {
        lock (_lock)
        {
            return new NodeOrder
            {
                Watched = _viewers.Any,
                Speed = _speed,
                CutOff = [.. _cut.Where(link => link.Item1 == node || link.Item2 == node)
                    .Select(link => Nodes[link.Item1 == node ? link.Item2 : link.Item1].Name)],
            };
        }
    }

    private void OnView(int node, NodeView view)
    {
        lock (_lock)
        {
            _known[node] = new NodeView(view.Server ?? _known[node]?.Server, view.Log ?? _known[node]?.Log, [], []);
            _viewers.Publish(NodeEvent(node, view));
        }
    }

    private string NodeEvent(int node, NodeView view) => Viewers.EventOf("node", new { name = Nodes[node].Name, view });

    private string ClusterEvent() => Viewers.EventOf("cluster", new
    {
        nodes = Nodes.Select((node, i) => new
        {
            node.Name,
            Address = ContactPoint.ShortName(node.Contact),
            State = _cluster is null ? "running" : StateOf(_cluster.Processes[i]),
            LastOutput = _cluster?.Processes[i] is { IsRunning: false } ended ? ended.LastLines.LastOrDefault("it printed nothing") : null,
        }),
        cut = _cut.Select(link => new[] { Nodes[link.Item1].Name, Nodes[link.Item2].Name }),
        speed = _speed,
        canPause = ProcessSignals.AreThere,
    });
}

internal sealed class ControlException(string message) : Exception(message);
