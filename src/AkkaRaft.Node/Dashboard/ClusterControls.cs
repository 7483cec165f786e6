using System.Threading.Channels;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Observer;
using AkkaRaft.Node.Terminal;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Applies the dashboard's actions and the nodes' reports one at a time, and tells the open pages what has changed.</summary>
internal sealed class ClusterControls : IAsyncDisposable
{
    public const string Closed = "The dashboard has no login, so it is closed while the store has authentication on.";

    private readonly Lock _lock = new();
    private readonly OpenPages _pages;
    private readonly Chronicle _chronicle;
    private readonly ChangeRecorder _changes;
    private readonly OpenProposals _proposals;
    private readonly WatchedNode[] _watched;
    private readonly NodeChannel[] _channels;
    private readonly HashSet<Link> _cut = [];
    private volatile AccessView? _access;
    private LocalCluster? _cluster;
    private double _speed = 1;
    private bool _isStopping;
    private bool _isReleased;
    private ClusterReach _reach;
    private PageEvent _picture;
    private List<ProposalEntry> _awaited = [];

    public ClusterControls(IReadOnlyList<LocalNode> nodes)
    {
        _pages = new OpenPages(() => IsOpen);
        _chronicle = new Chronicle(_pages);
        _changes = new ChangeRecorder(_chronicle);
        _proposals = new OpenProposals(_chronicle);
        _watched = [.. nodes.Select(node => new WatchedNode(node.Name))];
        _reach = CurrentReach();
        _picture = ClusterPicture.Of(_reach, _speed, _isStopping);
        _channels = [.. nodes.Select((_, node) => new NodeChannel(report => Update(() => OnReport(node, report))))];
        Nodes = [.. nodes.Select((node, i) => node with { Settings = [.. node.Settings, _channels[i].Setting] })];
    }

    public List<LocalNode> Nodes { get; }

    /// <summary>The newest authentication state that any node has reported, so it needs no quorum. Null until one has caught up.</summary>
    public AccessView? Access => _access;

    private bool IsOpen => _access is { IsEnabled: false };

    public void Watch(LocalCluster cluster) => Update(() => _cluster = cluster);

    public string WhyNoLeader()
    {
        using var scope = _lock.EnterScope();
        return ClusterPicture.WhyNoLeader(_reach);
    }

    public Channel<PageEvent> Open()
    {
        using var scope = _lock.EnterScope();
        var logs = _watched.Select((node, i) => node.Log is { } log ? ClusterPicture.Of(Nodes[i].Name, log) : null).OfType<PageEvent>();
        var page = _pages.Open([_picture, .. logs, .. _chronicle.Lines]);
        SendOrders();
        return page;
    }

    public void Close(Channel<PageEvent> page) => Update(() =>
    {
        _pages.Close(page);
        SendOrders();
    });

    /// <summary>Carries out an action. For a proposal, returns the number of its line in the chronicle.</summary>
    public long? Execute(string[] path, Stream body)
    {
        using var scope = _lock.EnterScope();

        // Check again, because authentication may have been turned on while the client was sending the request body.
        if (!IsOpen)
        {
            throw new ControlException(Closed, StatusCodes.Status403Forbidden);
        }

        if (_isStopping)
        {
            throw new ControlException("The cluster is stopping.");
        }

        if (path is ["nodes", var name, "proposals"])
        {
            return Propose(IndexOf(name), ActionBody.Write(body));
        }

        Update(() => Act(path, body));
        return null;
    }

    /// <summary>Undoes all faults, so that the nodes can shut down.</summary>
    public void BeginStop() => Update(() =>
    {
        _isStopping = true;
        UndoFaults();
    });

    /// <summary>Shows how the processes have ended, and never touches them again.</summary>
    public void Release()
    {
        using var scope = _lock.EnterScope();
        Poll();
        _isReleased = true;
    }

    /// <summary>Notices processes that have ended or fallen silent, and shows the pages that the dashboard itself is alive.</summary>
    public void Poll() => Update(() => _pages.Publish(PageEvent.Of("alive", new { })));

    public async ValueTask DisposeAsync() => await Task.WhenAll(_channels.Select(channel => channel.DisposeAsync().AsTask()));

    /// <summary>Makes a change under the lock, and passes on all that follows from it.</summary>
    private void Update(Action change)
    {
        using var scope = _lock.EnterScope();
        if (_isReleased)
        {
            return;
        }

        change();
        var reach = CurrentReach();
        _changes.Record(_reach, reach, _isStopping);
        _reach = reach;
        foreach (var away in reach.Nodes.Except(reach.Answering))
        {
            _proposals.OnAway(away);
        }

        if (!_proposals.Awaited.SequenceEqual(_awaited))
        {
            _awaited = _proposals.Awaited;
            SendOrders();
        }

        var picture = ClusterPicture.Of(reach, _speed, _isStopping);
        if (picture != _picture)
        {
            _picture = picture;
            _pages.Publish(picture);
        }
    }

    private ClusterReach CurrentReach() => new([.. _watched.Select((node, i) => node.FactsOf(_cluster?.Processes[i]))], [.. _cut]);

    private void Act(string[] path, Stream body)
    {
        switch (path)
        {
            case ["nodes", var name, var action]:
                ChangeProcess(name, action);
                break;
            case ["links", var one, var other, var action and ("cut" or "heal")]:
                ChangeLink(one, other, isCut: action == "cut");
                break;
            case ["time"]:
                _speed = ActionBody.Speed(body);
                SendOrders();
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
        var process = _cluster?.Processes[node] ?? throw new ControlException("The cluster is still starting.");
        switch (action)
        {
            case "start" when process is { IsRunning: true, WasKilled: false }:
                throw new ControlException($"{name} is already running.");
            case "start":
                _cluster.Restart(node);
                break;
            case "kill" or "pause" or "continue" when process is { IsRunning: false } or { WasKilled: true }:
                throw new ControlException($"{name} is not running.");
            case "kill":
                process.Kill();
                break;
            case "pause" when !ProcessSignals.AreSupported:
                throw new ControlException("Windows cannot pause a process.");
            case "pause":
                _watched[node].Pause(process);
                break;
            case "continue":
                _watched[node].Resume(process);
                break;
            default:
                throw new ControlException($"Unknown action '{action}'. Use kill, pause, continue or start.");
        }
    }

    private void ChangeLink(string one, string other, bool isCut)
    {
        if (IndexOf(one) == IndexOf(other))
        {
            throw new ControlException($"{one} has no link to itself.");
        }

        if (isCut)
        {
            _cut.Add(Link.Between(one, other));
        }
        else
        {
            _cut.Remove(Link.Between(one, other));
        }

        SendOrders();
    }

    private void Step()
    {
        // Pages must receive the pause before the step.
        Update(() => _speed = 0);
        SendOrders(steps: true);
        _pages.Publish(PageEvent.Of("step", new { milliseconds = NodeOrder.StepMilliseconds, speed = NodeOrder.StepSpeed }));
    }

    private long Propose(int node, ActionBody.WriteBody write)
    {
        var proposed = new ProposedValue(_chronicle.NewId(), write.Key, write.Value);
        var facts = _reach.Nodes[node];
        if (facts.Server is null)
        {
            throw Refusal($"{facts.Name} {NodeWords.StateOf(facts).TrimEnd('.')}.");
        }

        if (!_proposals.TryMakeRoom() || !_channels[node].TrySend(propose: proposed))
        {
            throw Refusal($"{OpenProposals.MaxOpen} proposals are already waiting.");
        }

        _proposals.Add(proposed, facts.Name);
        return proposed.Id;

        ControlException Refusal(string why)
        {
            _proposals.Reject(proposed, facts.Name, why);
            return new ControlException(why) { Line = proposed.Id };
        }
    }

    private int IndexOf(string name)
    {
        var index = Nodes.FindIndex(node => node.Name == name);
        return index >= 0 ? index : throw new ControlException($"There is no node '{name}'.");
    }

    private void SendOrders(bool steps = false)
    {
        foreach (var (node, channel) in Nodes.Zip(_channels))
        {
            var cutOff = Nodes.Select(other => other.Name).Where(other => _cut.Contains(Link.Between(node.Name, other)));
            channel.State = new NodeOrder(Watched: _pages.Any, [.. cutOff], _speed, _awaited);
            channel.TrySend(steps);
        }
    }

    private void OnReport(int node, ObservedNode report)
    {
        LearnAccess(report.Access);
        var isCurrent = _watched[node].OnReport(report, _cluster?.Processes[node]);

        // What a replaced process has said about a proposal is still true.
        foreach (var news in report.Proposals)
        {
            _proposals.OnReport(news, (report.Server ?? _reach.Nodes[node].LastSeen)?.History ?? 0);
        }

        if (isCurrent && report.Log is { } log)
        {
            _pages.Publish(ClusterPicture.Of(Nodes[node].Name, log));
        }

        if (isCurrent && report.Server is { } server)
        {
            _pages.Publish(ClusterPicture.Of(Nodes[node].Name, server, report.Sent));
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
            UndoFaults();
        }
    }

    private void UndoFaults()
    {
        _cut.Clear();
        _speed = 1;
        SendOrders();
        foreach (var (node, process) in _watched.Zip(_cluster?.Processes ?? []))
        {
            node.Resume(process);
        }
    }
}
