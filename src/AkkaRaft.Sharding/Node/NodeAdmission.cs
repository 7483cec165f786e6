using Akka.Actor;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>Says when this node may take part in a region. It forms one, and notices an older one.</summary>
internal sealed class NodeAdmission(NodeSetup setup, PeerNodes peers)
{
    private readonly RegionFormation _formation = new(
        setup.Name,
        new FormingNode(setup.Self, $"{peers.Cluster.Self}", setup.Groups, setup.HasBackup)
        {
            SampleGroups = setup.SampleGroups,
            LatestFormat = peers.OwnFormat,
            IsBeyondLoopback = NodeAddress.IsBeyondLoopback(peers.Cluster.Self),
        },
        setup.Options.SingleNode ? 1 : setup.Options.InitialNodes,
        setup.Joins,
        listensUntil: peers.Now + setup.Settings.Protocol.ListenBeforeForming)
    {
        Directory = setup.Directory,
        Backup = setup.Backup,
    };

    /// <summary>When each member of the Akka.Cluster last said that it is a proxy. Only a node without a placement keeps this.</summary>
    private readonly Dictionary<Address, TimeSpan> _proxies = [];

    private string? _loggedConfigurationError;
    private string? _loggedWait;

    /// <inheritdoc cref="RegionFormation.View" />
    public ulong View => _formation.View;

    /// <inheritdoc cref="RegionFormation.HasOrder" />
    public bool HasOrder => _formation.HasOrder(peers.Now);

    /// <inheritdoc cref="RegionStatus.IsUnformed" />
    /// <remarks>It applies only without a placement.</remarks>
    public bool IsUnformed => _formation.IsUnformed(peers.Now);

    /// <summary>The address of a node of an older region, which has stopped this one; otherwise null.</summary>
    public string? OlderNode { get; private set; }

    /// <summary>Why the node serves no region. It applies only without a placement, or with an <see cref="OlderNode"/>.</summary>
    public string WaitReason => OlderNode is { } older ? SecondRegion.WhyStopped(setup.Name, older) : _formation.WaitReason;

    /// <summary>
    /// Notes what an envelope says about its sender's region, and returns true if that stops this region. Call this for each envelope, also
    /// for those of other regions.
    /// </summary>
    /// <exception cref="RaftConfigurationException">
    /// This node is left over from another region than the sender's, or should be the only one.
    /// </exception>
    public bool OnEnvelope(Proto.Envelope envelope, Address sender, PlacementMap? map)
    {
        // Each of them would acknowledge commands that the other never sees.
        if (setup.Options.SingleNode)
        {
            var advice = $"{sender} runs the region '{setup.Name}' too. Stop that node, or unset the option and use another data directory";
            throw setup.Options.Wrong(nameof(RaftRegionOptions.SingleNode), "set", advice);
        }

        if (map is null)
        {
            // The founder's history is in its envelopes only once its placement is on disk.
            _formation.OnHeard($"{sender}", hasRegion: envelope.History != 0 || envelope.Heartbeat is { MapVersion: > 0 });
            return false;
        }

        // A node that is still opening its data names no sender. That data may be damaged, so it must not stop a running region.
        if (OlderNode is not null || envelope.From == 0)
        {
            return false;
        }

        if (envelope.History == map.History)
        {
            OlderNode = envelope.Heartbeat is { OlderNode: { Length: > 0 } older } ? older : null;
        }
        else if (envelope.HoldsData && SecondRegion.IsLeftOver(map, setup.Self))
        {
            var why = SecondRegion.WhyLeftOver(setup.Name, $"{sender}");
            throw new RaftConfigurationException("The data directory", $"'{setup.Directory}'", why);
        }
        else if (envelope.HoldsData && SecondRegion.IsShownBy(map, envelope.History, isFromOwnAddress: peers.IsPlacedAt(sender)))
        {
            OlderNode = $"{sender}";
        }

        return OlderNode is not null;
    }

    /// <summary>Notes a proxy's heartbeat. The formation does not wait for that member.</summary>
    public void OnProxy(Address sender, PlacementMap? map)
    {
        if (map is null && peers.Cluster.Expected().Contains(sender))
        {
            _proxies[sender] = peers.Now;
        }
    }

    /// <summary>Returns why only an operator can let the region form, once for each reason. Otherwise null.</summary>
    public string? TakeConfigurationError()
    {
        if (_formation.ConfigurationError is not { } error || error == _loggedConfigurationError)
        {
            return null;
        }

        _loggedConfigurationError = error;
        return $"the region cannot form: {error}";
    }

    /// <summary>Returns what an operator must do to form the region, once for each text. Otherwise null.</summary>
    public string? TakeWaitForOperator()
    {
        if (!_formation.NeedsOperator || _formation.WaitReason == _loggedWait)
        {
            return null;
        }

        _loggedWait = _formation.WaitReason;
        return _loggedWait;
    }

    /// <summary>Takes an operator's order to form the region. It lasts long enough for several heartbeats to reach the founder.</summary>
    public bool TryTakeOrder() => _formation.TryTakeOrder(endsAt: peers.Now + (2 * setup.Settings.Protocol.ElectionTimeoutMax));

    /// <summary>Returns the first placement if this node is the founder, and all others agree.</summary>
    public PlacementMap? TryForm(DateTimeOffset utcNow)
    {
        var others = peers.All.Where(peer => peer.IsUp).Select(
            peer => new FormingNode(peer.Id, $"{peer.Address}", peer.Heartbeat.Groups, peer.Heartbeat.HasBackup)
            {
                View = peer.Heartbeat.View,
                HasOrder = peer.Heartbeat.HasOrder,
                IsBeyondLoopback = NodeAddress.IsBeyondLoopback(peer.Address),
                SampleGroups = peer.Heartbeat.SampleGroups,
                LatestFormat = peer.LatestFormat,
            });

        // A member that has gone silent may come back as a node with data.
        foreach (var (silent, _) in _proxies.Where(proxy => peers.Now - proxy.Value >= setup.Settings.Protocol.ElectionTimeoutMin))
        {
            _proxies.Remove(silent);
        }

        // A single node keeps the seed nodes of production in its settings, and must not wait for them.
        var expected = setup.Options.SingleNode ? [] : peers.Cluster.Expected();
        var members = expected.Except(_proxies.Keys).Select(address => $"{address}");
        return _formation.TryForm([.. others], members, peers.Now, HistoryStart.NewId(utcNow, Random.Shared.NextInt64()));
    }
}
