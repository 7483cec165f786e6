using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>
/// Decides whether a client reaches a member directly, or through the relay of a gateway. Any contact that has answered can be a gateway.
/// An alias is an address that leads to a node with another one, as a forwarded port or a load balancer does.
/// </summary>
/// <param name="given">A gateway that need not be a contact, or null.</param>
internal sealed class Routes(Gateway? given)
{
    /// <summary>How long a member's own address gets before a gateway is used. Behind an alias, it is unlikely to work at all.</summary>
    private static readonly TimeSpan DirectTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a member may be silent before the next gateway is tried, and its own address too.</summary>
    private static readonly TimeSpan GatewayTimeout = TimeSpan.FromSeconds(1.5);

    private readonly List<Address> _gateways = given is null ? [] : [given.Dialed];

    /// <summary>For each address with a connection: the advertised address of the node that answers there.</summary>
    private readonly Dictionary<Address, Address> _leadsTo = given is null ? [] : new() { [given.Dialed] = given.Node };
    private readonly Dictionary<Address, Route> _routes = [];

    private bool UsesAlias => _leadsTo.Any(pair => pair.Key != pair.Value);

    /// <summary>Returns the gateway for a message that is sent to a member now, or null to send it directly.</summary>
    public Address? GatewayTo(Address member, TimeSpan now)
    {
        if (_leadsTo.GetValueOrDefault(member) == member)
        {
            return null;
        }

        _routes.TryAdd(member, new Route());
        var route = _routes[member];
        route.SilentSince ??= now;
        route.TriedSince ??= now;
        var tried = now - route.TriedSince;
        if (route.Gateway is null ? UsesAlias || tried >= DirectTimeout : tried >= GatewayTimeout)
        {
            route.Gateway = NextGateway(member, route.Gateway);
            route.TriedSince = route.Gateway is null ? route.TriedSince : now;
        }

        // An alias of the member itself saves a hop.
        return AliasOf(member) ?? route.Gateway;
    }

    /// <summary>Returns an alias whose current connection leads to this node, or null.</summary>
    public Address? AliasOf(Address node) => _leadsTo.FirstOrDefault(pair => pair.Value == node && pair.Key != node).Key;

    /// <summary>Whether a probe that goes through a gateway should also try the member's own address.</summary>
    public bool IsWorthDialing(Address member, TimeSpan now) => !UsesAlias || now - _routes[member].SilentSince >= GatewayTimeout;

    /// <summary>Whether a member is reached through a gateway, so that a failure at its own address explains nothing.</summary>
    public bool IsRelayed(Address member, TimeSpan now) => _routes.TryGetValue(member, out var route)
        && (UsesAlias || (route.Link is not null && now - (route.SilentSince ?? now) < GatewayTimeout));

    /// <summary>Records which node has answered a probe that was sent directly to an address.</summary>
    public void OnReached(Address dialed, Address node)
    {
        _leadsTo[dialed] = node;
        if (!_gateways.Contains(dialed))
        {
            _gateways.Add(dialed);
        }
    }

    /// <summary>Records a member's answer, and returns whether it has come another way than the last one.</summary>
    /// <param name="member">The member.</param>
    /// <param name="link">The gateway's connection to it, or null for a direct answer.</param>
    public bool OnAnswer(Address member, long? link)
    {
        if (!_routes.TryGetValue(member, out var route))
        {
            return false;
        }

        var hasChanged = route.Link is not null && route.Link != link;
        route.Link = link;
        route.SilentSince = null;
        route.TriedSince = null;
        return hasChanged;
    }

    public void OnConnectionEnded(Address address)
    {
        // A balancer may choose another node for the next connection.
        if (_leadsTo.Remove(address))
        {
            _routes.Remove(address);
        }

        foreach (var (member, route) in _routes.Where(pair => pair.Value.Gateway == address))
        {
            route.Gateway = NextGateway(member, address);
        }
    }

    public void Forget(Address address)
    {
        _gateways.RemoveAll(gateway => gateway == address && gateway != given?.Dialed);
        _routes.Remove(address);
        OnConnectionEnded(address);
    }

    private Address? NextGateway(Address member, Address? last)
    {
        var connected = _gateways.FindAll(_leadsTo.ContainsKey);
        var candidates = connected.Count > 0 ? connected : _gateways.FindAll(gateway => gateway != member);
        return candidates.Count == 0 ? null : candidates[(candidates.IndexOf(last!) + 1) % candidates.Count];
    }

    private sealed class Route
    {
        public Address? Gateway { get; set; }

        public long? Link { get; set; }

        /// <summary>When the first message since the member's last answer was sent.</summary>
        public TimeSpan? SilentSince { get; set; }

        /// <summary>The same, but only for the current gateway.</summary>
        public TimeSpan? TriedSince { get; set; }
    }
}

/// <summary>An address that a client can reach, and the advertised address of the node that answers there.</summary>
internal sealed record Gateway(Address Dialed, Address Node);
