using System.Text.Json;
using System.Threading.Channels;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Observer;
using AkkaRaft.Node.Terminal;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Applies dashboard actions to a local cluster, and streams its state to each open page as server-sent events.</summary>
internal sealed class ClusterControls : IAsyncDisposable
{
    public const string Closed = "The dashboard has no login, so it is closed while the store has authentication on.";

    /// <summary>How many events a page may lag by before it is disconnected. It then reconnects and gets the current state.</summary>
    private const int MaxWaitingEvents = 2000;

    private readonly Lock _lock = new();
    private readonly HashSet<Channel<string>> _pages = [];
    private readonly NodeChannel[] _channels;
    private readonly SortedDictionary<int, ObservedNode> _views = [];
    private readonly HashSet<Link> _cut = [];
    private volatile AccessView? _access;
    private double _speed = 1;
    private string _publishedCluster = "";

    public ClusterControls(IReadOnlyList<LocalNode> nodes)
    {
        _channels = [.. nodes.Select((_, node) => new NodeChannel(view => OnView(node, view)))];
        Nodes = [.. nodes.Select((node, i) => node with { Settings = [.. node.Settings, _channels[i].Setting] })];
    }

    public List<LocalNode> Nodes { get; }

    public LocalCluster? Cluster { get; set; }

    /// <summary>The newest authentication state that any node has reported, so it needs no quorum. Null until one has caught up.</summary>
    public AccessView? Access => _access;

    private bool IsOpen => _access is { IsEnabled: false };

    public Channel<string> Open()
    {
        var page = Channel.CreateBounded<string>(MaxWaitingEvents);
        lock (_lock)
        {
            foreach (var text in _views.Select(view => NodeEvent(view.Key, view.Value)).Prepend(ClusterEvent()))
            {
                Send(page, text);
            }

            _pages.Add(page);
            SendOrders();
            return page;
        }
    }

    public void Close(Channel<string> page) => Update(() =>
    {
        _pages.Remove(page);
        SendOrders();
    });

    public void Execute(string[] path, string body) => Update(() =>
    {
        // Check again, because authentication may have been turned on while the client was sending the request body.
        if (!IsOpen)
        {
            throw new ControlException(Closed, StatusCodes.Status403Forbidden);
        }

        Act(path, body);
    });

    public void Restore() => Update(() =>
    {
        _cut.Clear();
        SetSpeed(1);
    });

    /// <summary>Makes a change under the lock, and sends the cluster's state to the pages if it differs from the last one sent.</summary>
    public void Update(Action? change = null)
    {
        lock (_lock)
        {
            change?.Invoke();
            var current = ClusterEvent();
            if (current != _publishedCluster)
            {
                _publishedCluster = current;
                Publish(current);
            }
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_channels.Select(channel => channel.DisposeAsync().AsTask()));

    private static T Parse<T>(string body)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(body, JsonSerializerOptions.Web) ?? throw new JsonException();
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            var names = string.Join(" and ", typeof(T).GetProperties().Select(property => $"\"{property.Name.ToLowerInvariant()}\""));
            throw new ControlException($"JSON with {names} is expected.", StatusCodes.Status400BadRequest);
        }
    }

    private void Act(string[] path, string body)
    {
        switch (path)
        {
            case ["nodes", var name, "proposals"]:
                Propose(IndexOf(name), Parse<ProposedValue>(body));
                break;
            case ["nodes", var name, var action]:
                ChangeProcess(name, action);
                break;
            case ["links", var one, var other, var action and ("cut" or "heal")]:
                ChangeLink(IndexOf(one), IndexOf(other), isCut: action == "cut");
                break;
            case ["time"]:
                SetSpeed(Parse<Speed>(body).Value);
                break;
            case ["time", "step"]:
                Step();
                break;
            default:
                throw new ControlException($"There is no action '{string.Join('/', path)}'.", StatusCodes.Status404NotFound);
        }
    }

    private void ChangeProcess(string name, string action)
    {
        var node = IndexOf(name);
        var process = ProcessOf(node);
        switch (action)
        {
            case "start" when process is { IsRunning: true, WasKilled: false }:
                throw new ControlException($"{name} is already running.");
            case "start":
                Cluster!.Restart(node);
                break;
            case "kill" or "pause" or "continue" when !process.IsRunning:
                throw new ControlException($"{name} is not running.");
            case "kill":
                process.Kill();
                break;
            case "pause" when !ProcessSignals.AreSupported:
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

    private void ChangeLink(int one, int other, bool isCut)
    {
        if (one == other)
        {
            throw new ControlException($"{Nodes[one].Name} has no link to itself.");
        }

        if (isCut)
        {
            _cut.Add(LinkOf(one, other));
        }
        else
        {
            _cut.Remove(LinkOf(one, other));
        }

        SendOrders();
    }

    private void SetSpeed(double speed)
    {
        if (speed is not (>= 0 and <= 1))
        {
            throw new ControlException("The speed must be from 0 (paused) to 1 (real time).");
        }

        _speed = speed;
        SendOrders();
    }

    private void Step()
    {
        // Pages must receive the pause before the step.
        Update(() => _speed = 0);
        SendOrders(steps: true);
        Publish(EventOf("step", new { milliseconds = NodeOrder.StepMilliseconds, speed = NodeOrder.StepSpeed }));
    }

    private void Propose(int node, ProposedValue proposed)
    {
        if (proposed is not { Key.Length: > 0, Value: not null })
        {
            throw new ControlException("A proposal needs a key and a value.");
        }

        if (ProcessOf(node) is not { IsRunning: true, IsPaused: false })
        {
            throw new ControlException($"{Nodes[node].Name} is not running.");
        }

        _channels[node].Send(_channels[node].State with { Propose = proposed });
    }

    private static Link LinkOf(int one, int other) => new(Math.Min(one, other), Math.Max(one, other));

    private NodeProcess ProcessOf(int node) => Cluster?.Processes[node] ?? throw new ControlException("The cluster is still starting.");

    private int IndexOf(string name)
    {
        var index = Nodes.FindIndex(node => node.Name == name);
        return index >= 0 ? index : throw new ControlException($"There is no node '{name}'.");
    }

    private void SendOrders(bool steps = false)
    {
        foreach (var (node, channel) in _channels.Index())
        {
            var cutOff = Nodes.Where((_, other) => _cut.Contains(LinkOf(node, other))).Select(other => other.Name);
            channel.State = new NodeOrder(Watched: _pages.Count > 0, [.. cutOff], _speed);
            channel.Send(channel.State with { Steps = steps });
        }
    }

    private void OnView(int node, ObservedNode view)
    {
        lock (_lock)
        {
            LearnAccess(view.Access);
            var known = _views.GetValueOrDefault(node);
            _views[node] = new ObservedNode(view.Server ?? known?.Server, view.Log ?? known?.Log, [], []);
            Publish(NodeEvent(node, view with { Access = null }));
        }
    }

    private void LearnAccess(AccessView? reported)
    {
        if (reported is null || !reported.IsNewerThan(_access))
        {
            return;
        }

        _access = reported;
        if (reported.IsEnabled)
        {
            // Nobody could undo these faults through a closed dashboard.
            Restore();
            foreach (var process in Cluster?.Processes.Where(process => process is { IsRunning: true, IsPaused: true }) ?? [])
            {
                process.Resume();
            }
        }
    }

    private void Publish(string text)
    {
        foreach (var page in _pages)
        {
            Send(page, text);
        }
    }

    /// <summary>Sends an event to a page. Disconnects the page if authentication is on, or if it lags too far.</summary>
    private void Send(Channel<string> page, string text)
    {
        var isSent = IsOpen && page.Writer.TryWrite(text);
        if (!isSent)
        {
            page.Writer.TryComplete();
        }
    }

    private static string EventOf(string name, object data) =>
        $"event: {name}\ndata: {JsonSerializer.Serialize(data, JsonSerializerOptions.Web)}\n\n";

    private string NodeEvent(int node, ObservedNode view) => EventOf("node", new { name = Nodes[node].Name, view });

    private string ClusterEvent() => EventOf("cluster", new
    {
        nodes = Nodes.Select((node, i) => new
        {
            node.Name,
            Address = ContactPoint.ShortName(node.Contact),
            State = Cluster?.Processes[i] switch
            {
                { WasKilled: true } => "killed",
                { IsRunning: false } => "ended",
                { IsPaused: true } => "paused",
                _ => "running",
            },
            LastOutput = Cluster?.Processes[i] is { IsRunning: false } ended ? ended.LastLines.LastOrDefault("it printed nothing") : null,
        }),
        cut = _cut.Select(link => new[] { Nodes[link.One].Name, Nodes[link.Other].Name }),
        speed = _speed,
        canPause = ProcessSignals.AreSupported,
    });

    private sealed record Speed(double Value);

    /// <summary>The link between two nodes in both directions. <c>One</c> is the lower index.</summary>
    private readonly record struct Link(int One, int Other);
}
