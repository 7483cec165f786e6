using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Links;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>One server with its journal. Writes take time, and a crash loses those that are not durable.</summary>
internal sealed class SimulatedReplica(GroupWorld world, SimulatedNode node, int group)
{
    private const long History = 1;

    private readonly List<RaftEvent> _journal = [];
    private readonly Dictionary<RaftTimer, SetTimer> _timers = [];
    private long _requests;

    /// <summary>Null while it is not running.</summary>
    public RaftServer? Server { get; private set; }

    public void Start()
    {
        if (Server is not null)
        {
            return;
        }

        var state = new PersistentState();
        _journal.ForEach(state.Replay);
        var options = GroupWorld.Options with { SuccessionSeed = group + 1 };
        Server = new RaftServer(node.Id, [], state, options, world.Random.NextULong());
        Step(new Started(world.Now));
        Step(new Bootstrap(world.Now, ClusterConfiguration.Of(world.NodesOf(group).Select(each => each.Id)) with { History = History }));
        Step(new LinksChanged(world.Now, node.Linked));
    }

    public void Stop()
    {
        Server = null;
        node.Links.Report(group, standing: null);
    }

    public void Propose()
    {
        _requests++;
        Step(new Propose(world.Now, [new Proposal(new RequestId(_requests), new Command(1, "", new byte[1]), Forwarded: true)]));
    }

    public void Step(RaftInput input)
    {
        if (Server is not { } server)
        {
            return;
        }

        var effects = server.Step(input);
        var leads = server.Role == RaftRole.Leader ? server.Configuration.Members.Where(member => member != node.Id) : [];
        node.Links.Report(group, new Standing(server.CurrentTerm, server.ReliesOnLink ? server.Leader : null, [.. leads]));
        foreach (var effect in effects)
        {
            CarryOut(server, effect);
        }
    }

    private void CarryOut(RaftServer server, RaftEffect effect)
    {
        switch (effect)
        {
            case Persist persist:
                Later(server, TimeSpan.FromMilliseconds(3), () =>
                {
                    _journal.AddRange(persist.Events);
                    Step(new Persisted(world.Now, persist.Sequence));
                });
                break;
            case Send send:
                world.GroupActivity++;
                node.Send(group, send.Message, server.History);
                break;
            case Apply apply:
                foreach (var entry in apply.Entries)
                {
                    world.OnApplied(group, entry.Index, entry.Term);
                }

                Later(server, TimeSpan.FromMilliseconds(1), () => Step(new Applied(world.Now, apply.Entries[^1].Index)));
                break;
            case SetTimer timer:
                // The real node holds back an election timeout while too many groups campaign.
                var wait = timer.Timer == RaftTimer.Election && world.Random.Chance(0.1) ? world.Random.Between(0, 300) : 0;
                world.GroupActivity++;
                _timers[timer.Timer] = timer;
                Later(server, timer.After + TimeSpan.FromMilliseconds(wait), () => Fire(timer));
                break;
            case RoleChanged { Role: RaftRole.Leader } changed:
                world.OnLeader(group, changed.Term, node.Id);
                break;
        }
    }

    private void Fire(SetTimer timer)
    {
        if (ReferenceEquals(_timers[timer.Timer], timer))
        {
            Step(new TimerElapsed(world.Now, timer.Timer));
        }
    }

    private void Later(RaftServer server, TimeSpan delay, Action action) => node.After(delay, () =>
    {
        if (Server == server)
        {
            action();
        }
    });
}
