using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Akka.Actor;

namespace AkkaRaft.Settings;

/// <summary>The IP addresses that Akka.Remote really listens on. Debian often gives a machine's own name the address 127.0.1.1.</summary>
internal static class BoundAddresses
{
    private static readonly ConditionalWeakTable<ActorSystem, IPAddress[]> BySystem = [];

    /// <summary>Records what our transport has bound.</summary>
    public static void Set(ActorSystem system, IPAddress[] addresses) => BySystem.AddOrUpdate(system, addresses);

    public static IPAddress[] Of(ActorSystem system) => BySystem.GetValue(system, OfAkkasTransport);

    /// <summary>Refuses a node that listens only on loopback if a peer is on another machine.</summary>
    /// <exception cref="RaftConfigurationException">That peer could never connect.</exception>
    public static void RequireReachableBy(ActorSystem system, IEnumerable<Address> peers)
    {
        var own = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        if (own.HasLocalScope || Of(system) is not [var first, ..] bound || !bound.All(IPAddress.IsLoopback))
        {
            return;
        }

        if (peers.FirstOrDefault(peer => peer.HasGlobalScope && peer.Host != own.Host && IsElsewhere(peer.Host)) is { } remote)
        {
            throw new RaftConfigurationException(
                RemotePort.HostKey,
                SettingsReader.Quote(system.Settings.Config, RemotePort.HostKey),
                $"this node listens only on the loopback address {first}, where its peer {remote.Host} cannot reach it. Set this key to"
                + $" \"0.0.0.0\", and {AkkaChecks.Tcp}.public-hostname to the name by which the peers know this machine."
                + $" With WithRaft, set BindAddress to 0.0.0.0:{own.Port} instead");
        }
    }

    /// <summary>The same for a node that finds its peers through Akka.Cluster.</summary>
    public static void RequireReachableBySeeds(ActorSystem system) =>
        RequireReachableBy(system, system.Settings.Config.GetStringList("akka.cluster.seed-nodes", []).Select(Address.Parse));

    /// <summary>Akka's own transport does not say what it has bound. It takes the last address of one family.</summary>
    private static IPAddress[] OfAkkasTransport(ActorSystem system)
    {
        var config = system.Settings.Config;
        var host = config.GetString(RemotePort.HostKey) is { Length: > 0 } configured ? configured : "0.0.0.0";
        var family = config.GetBoolean($"{AkkaChecks.Tcp}.dns-use-ipv6") ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        return [.. Resolve(host).OrderBy(address => address.AddressFamily == family).TakeLast(1)];
    }

    private static bool IsElsewhere(string host) => Resolve(host) is [_, ..] addresses && !addresses.Any(IsOfThisMachine);

    private static bool IsOfThisMachine(IPAddress address) => IPAddress.IsLoopback(address) || NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(each => each.GetIPProperties().UnicastAddresses).Any(each => each.Address.Equals(address));

    private static IPAddress[] Resolve(string host)
    {
        try
        {
            return IPAddress.TryParse(host, out var address) ? [address] : Dns.GetHostAddresses(host);
        }
        catch (SocketException)
        {
            // A peer's name may appear later. Each attempt to connect reports it until then.
            return [];
        }
    }
}
