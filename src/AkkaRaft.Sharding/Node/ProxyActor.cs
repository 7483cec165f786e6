using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using AkkaRaft.Client;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Transport;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>
/// A region's part in a process without replicas. It learns the placement from the nodes, and sends each call to the leader of its group.
/// The sessions belong to this process, so they outlive any node.
/// </summary>
internal sealed class ProxyActor : LinkActor
{
    private readonly LinkSetup _setup;
    private readonly IReadOnlyList<Address> _contacts;
    private readonly NodeProblems _problems;

    /// <summary>The last node that has refused this actor system because of a quarantine, or null.</summary>
    private Address? _quarantinedBy;

    /// <summary>The placement that this proxy has dropped because its nodes are gone, until it has found their successors.</summary>
    private PlacementMap? _former;

    /// <summary>Why this proxy does not follow the region that has replaced its own, or null.</summary>
    private string? _refusal;

    /// <param name="setup">The region's name and settings.</param>
    /// <param name="calls">The calls of this process.</param>
    /// <param name="contacts">Where to look for the nodes. If there are none, Akka.Cluster knows.</param>
    public ProxyActor(LinkSetup setup, CallQueue calls, IReadOnlyList<Address> contacts)
        : base(setup, calls)
    {
        _setup = setup;
        _contacts = contacts;
        _problems = new NodeProblems(Context.System, setup, Log);
        Receive<ThisActorSystemQuarantinedEvent>(refused => _quarantinedBy = refused.RemoteAddress);
        Receive<GetNodeView>(get => Sender.Tell(View(get.Request)));
        Receive<IsReady>(_ => Sender.Tell(ReachesAllGroups));
        Receive<GetCondition>(_ => Sender.Tell(Describe() with { Warnings = [.. _problems.Reported.All] }));
    }

    private IReadOnlyList<Address> Contacts => _contacts.Count > 0 ? _contacts : Peers.Cluster.Expected();

    private IEnumerable<PlacedNode> Reachable => Client.Map?.Nodes.Where(node => Peers.IsUp(node.Id)) ?? [];

    /// <summary>The placement group comes first, and does not count, because a proxy never calls it.</summary>
    private bool ReachesAllGroups => Client.Map is { } map && map.Groups.Skip(1).All(ReachesMajority);

    /// <summary>Whether a node answers, but none has ever had a placement for this proxy. Silence could be a wrong address.</summary>
    private bool IsUnformed => Client.Map is null && _former is null && Peers.All.Any(peer => peer.IsUp);

    protected override void PreStart()
    {
        base.PreStart();
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));

        // A front end may start before the nodes. Its log should not warn of each refused connection.
        foreach (var contact in _contacts)
        {
            Context.System.EventStream.Publish(new ServerExpected(contact));
        }
    }

    protected override void OnEnvelope(Proto.Envelope envelope)
    {
        // Without a role, the proxies of an Akka.Cluster greet each other too.
        if (envelope.IsFromProxy || ClientAddress.IsClient(Sender))
        {
            return;
        }

        ForgetIfReplaced(envelope);
        if (!Peers.Accepts(envelope, Sender))
        {
            return;
        }

        switch (envelope)
        {
            case { Heartbeat: not null }:
                Peers.OnHeartbeat(envelope, Sender);
                UpdateLinks();
                break;
            case { Map: { } map } when map.Version > (Client.Map?.Version ?? 0):
                Adopt(MapFormat.Read(map));
                break;
            case { Items: not null } when IsForHere(envelope, Client.Map):
                Peers.OnAnswers(envelope);
                DeliverAll(envelope);
                break;
        }
    }

    protected override void Deliver(NodeId from, int group, object message)
    {
        if (message is Answers or StatusAnswer)
        {
            Client.OnAnswer(from, group, message);
        }
    }

    protected override void OnTick()
    {
        Peers.OnTick();

        // While a node answers, its placement says where the others are.
        if (!Reachable.Any())
        {
            Peers.Greet(Contacts);
        }

        UpdateLinks();
        Client.OnTick();
        _problems.OnTick();
    }

    protected override void AddNodeState(Proto.Heartbeat heartbeat) => heartbeat.MapVersion = Client.Map?.Version ?? 0;

    protected override string? WaitReason()
    {
        if (Reachable.Any())
        {
            return null;
        }

        if (Peers.All.FirstOrDefault(peer => peer.IsUp) is { } empty)
        {
            return _refusal ?? $"{empty.Address} has no data of the region '{_setup.Name}', and no other node answers. Its status says why";
        }

        var tried = Peers.All.Select(peer => peer.Address).Union(Contacts).ToList();
        if (tried.Count == 0)
        {
            var role = _setup.Options.Role is { } name ? $" with the role '{name}'" : "";
            return $"the proxy of '{_setup.Name}' has found no member of its Akka.Cluster{role}";
        }

        var silence = $"no node of the region '{_setup.Name}' answers at {string.Join(", ", tried)}{QuarantineAdvice()}";
        return Peers.Dials.Explain(tried) is [_, ..] causes
            ? DialResults.Append(silence, causes)
            : $"{silence}. A proxy needs each node's own address, and cannot use a forwarded port";
    }

    /// <summary>Akka.Remote takes a second system with the same address for a restart, and quarantines the first one.</summary>
    private string QuarantineAdvice() => Peers.All.Any(peer => !peer.IsUp && peer.Address == _quarantinedBy)
        ? $". {_quarantinedBy} has quarantined this host. Restart it, and check that no other process has the address {Peers.Cluster.Self}"
        : "";

    /// <exception cref="RaftConfigurationException">The extractor is not the region's. That stops the host.</exception>
    private void Adopt(PlacementMap map)
    {
        if (_former is { } former && !map.Continues(former))
        {
            Refuse(map, former);
            return;
        }

        _setup.RequireGroups(map);
        if (_former is not null && _former.History != map.History)
        {
            Log.Warning("{Region}: the region was restored. This proxy follows {Node}", _setup.Name, Sender.Path.Address);
        }
        else if (Client.Map is null)
        {
            Log.Info("{Region}: this is a proxy of a region with {Groups} groups", _setup.Name, map.GroupCount);
        }

        _former = null;
        _refusal = null;
        Client.OnMap(map);
        Peers.OnMap(map);
    }

    /// <summary>Fails the calls that wait. The nodes offer their placement with each heartbeat, so later calls fail soon too.</summary>
    private void Refuse(PlacementMap map, PlacementMap former)
    {
        var why = Rejections.WhyNotFollowed($"{Sender.Path.Address}", map.History, former.History);
        if (_refusal is null)
        {
            Log.Error("{Region}: {Why}", _setup.Name, why);
        }

        _refusal = why;
        Client.OnHistoryLost(why);
    }

    /// <summary>Drops the placement if all its nodes are gone, and the sender has another history. A restore looks like that.</summary>
    /// <remarks>The wait lets a broken connection be replaced first. Only the sender's placement says whether it is a restore.</remarks>
    private void ForgetIfReplaced(Proto.Envelope envelope)
    {
        if (Client.Map is not { } map || envelope.History == map.History || !envelope.HoldsData)
        {
            return;
        }

        var timeout = 2 * _setup.Settings.ReconnectAfter;
        if (map.Nodes.All(node => Peers.Find(node.Id) is { IsUp: false } peer && Peers.Now - peer.Since >= timeout))
        {
            _former = map;
            Client.OnMap(null);
            Peers.ForgetMap();
        }
    }

    private bool ReachesMajority(GroupPlacement group) => group.All.Count(replica => Peers.IsUp(replica.Node)) > group.Replicas.Length / 2;

    /// <summary>Describes the groups by the links alone. Whether they have leaders is in the health checks of their nodes.</summary>
    private HealthFacts Describe()
    {
        if (WaitReason() is { } why)
        {
            return HealthFacts.Waiting(why) with { IsNew = Client.Map is null };
        }

        var map = Client.Map!;
        var groups = Enumerable.Range(0, map.GroupCount).Select(group => new ServerCondition([])
        {
            WhyNoLeader = ReachesMajority(map[group]) ? null : $"most nodes of group {group} are unreachable",
        });
        var silent = map.Holders().Where(node => !Peers.IsUp(node)).Select(node => $"{node} at {Peers.AddressOf(node)}").ToList();
        var notice = silent.Count > 0
            ? Peers.WithCauses($"there is no answer from {string.Join(", ", silent)}{QuarantineAdvice()}", others: [])
            : null;
        return new HealthFacts([.. groups]) { Notice = notice };
    }

    private NodeView View(Proto.ReportRequest request)
    {
        var why = WaitReason();
        return new NodeView(_setup.Self, why is null ? Client.Map : null, why, Own: null, PeerRequest.ToAll(Peers, request), Paths)
        {
            IsUnformed = IsUnformed,
            Dials = Peers.Dials,
            Reachable = [.. Reachable],
        };
    }
}
