using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Links;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>A process with replicas and links. A replica has the name of its node.</summary>
internal sealed class SimulatedNode(GroupWorld world, ServerId id)
{
    /// <summary>Counts the starts, so that the timers and messages of a dead process are dropped.</summary>
    private int _life;
    private TimeSpan _pausedUntil;

    public ServerId Id => id;

    public bool IsRunning { get; private set; }

    public Dictionary<int, SimulatedReplica> Replicas { get; } = [];

    public NodeLinks Links { get; private set; } = new(GroupWorld.Options);

    public IReadOnlySet<ServerId> Linked { get; private set; } = new HashSet<ServerId>();

    private IEnumerable<SimulatedNode> Others => world.Nodes.Where(node => node != this);

    public void Start()
    {
        IsRunning = true;
        _life++;
        Links = new NodeLinks(GroupWorld.Options);
        Linked = new HashSet<ServerId>();
        foreach (var group in Enumerable.Range(0, GroupWorld.Groups).Where(group => world.NodesOf(group).Contains(this)))
        {
            // The links come up while the replicas are still reading their journal.
            Replicas.TryAdd(group, new SimulatedReplica(world, this, group));
            After(TimeSpan.FromMilliseconds(world.Random.Between(0, 400)), Replicas[group].Start);
        }

        After(TimeSpan.FromMilliseconds(world.Random.Between(0, 50)), Tick);
    }

    /// <param name="closesConnections">True for a killed process, and false for a power cut.</param>
    public void Crash(bool closesConnections)
    {
        IsRunning = false;
        foreach (var replica in Replicas.Values)
        {
            replica.Stop();
        }

        foreach (var other in Others.Where(_ => closesConnections))
        {
            world.Send(this, other, () => other.OnDisconnected(id));
        }
    }

    public void Pause(TimeSpan time) => _pausedUntil = world.Now + time;

    /// <summary>Runs an action in this process, unless it has ended by then. A pause delays all actions, and keeps their order.</summary>
    public void After(TimeSpan delay, Action action)
    {
        var life = _life;
        world.After(delay, () =>
        {
            if (world.Now < _pausedUntil)
            {
                world.After(_pausedUntil - world.Now, RunIfAlive);
            }
            else
            {
                RunIfAlive();
            }
        });

        void RunIfAlive()
        {
            if (IsRunning && life == _life)
            {
                action();
            }
        }
    }

    /// <summary>Like the real node, it drops messages for a link that is down.</summary>
    public void Send(int group, RaftMessage message, long history)
    {
        var target = world.Nodes.Single(node => node.Id == message.To);
        if (Links.IsUp(target.Id))
        {
            world.Send(this, target, () => target.Replicas[group].Step(new MessageReceived(world.Now, message) { History = history }));
        }
    }

    private void Tick()
    {
        After(GroupWorld.Options.HeartbeatInterval, Tick);
        Links.OnTick(world.Now);
        UpdateLinks();
        foreach (var other in Others)
        {
            SendBeat(other);
        }
    }

    private void SendBeat(SimulatedNode to)
    {
        var beat = Links.BeatFor(to.Id);
        world.Send(this, to, () => to.OnBeat(this, beat));
    }

    private void OnBeat(SimulatedNode from, LinkBeat beat)
    {
        var inputs = Links.OnBeat(from.Id, beat, world.Now);
        UpdateLinks();
        foreach (var (group, input) in inputs)
        {
            if ((input, world.Fault) is not ((LeaderGone, LinkFault.IgnoresLeaderGone) or (LeaderMissed, LinkFault.IgnoresLeaderMissed)))
            {
                Replicas[group].Step(input);
            }
        }

        if (Links.HasNewsFor(from.Id))
        {
            SendBeat(from);
        }
    }

    private void OnDisconnected(ServerId node)
    {
        Links.OnDisconnected(node);
        UpdateLinks();
    }

    private void UpdateLinks()
    {
        var linked = Others.Select(other => other.Id).Where(Links.IsUp).ToHashSet();
        if (world.Fault == LinkFault.IgnoresLinkDown)
        {
            linked.UnionWith(Linked);
        }

        if (!linked.SetEquals(Linked))
        {
            Linked = linked;
            foreach (var replica in Replicas.Values)
            {
                replica.Step(new LinksChanged(world.Now, linked));
            }
        }
    }
}
