using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Hosting;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Refuses a proxy that could never reach its region, or that should be a node.</summary>
internal static class ProxyChecks
{
    private const string ContactPoints = nameof(RaftRegionProxyOptions.ContactPoints);

    /// <summary>Returns the addresses of the contact points.</summary>
    /// <exception cref="RaftConfigurationException">The options do not fit the host.</exception>
    public static IReadOnlyList<Address> Check(ActorSystem system, string name, RaftRegionOptions options)
    {
        if (!options.IsProxy)
        {
            RequireNoData(options);
            BoundedLog.For(system).Info("{Region}: this member lacks the role '{Role}', so it runs a proxy", name, options.Role);
            return [];
        }

        if (HostedServers.Of(system).HandlersOf(name).FirstOrDefault() is { } handler)
        {
            throw new RaftConfigurationException(
                $"The event handler '{handler.Name}'", "on a proxy", "a handler runs next to the replicas. Add it to the region's nodes");
        }

        if (options.ContactPoints.Count == 0 && !ClusterMembers.IsIn(system))
        {
            const string advice = "a proxy must know where to look. Add the address of a node, or call WithClustering";
            throw options.Wrong(ContactPoints, "empty", advice);
        }

        var own = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        return own.HasGlobalScope
            ? [.. options.ContactPoints.Select(contact => AddressOf(contact, own, options)).Distinct()]
            : throw new RaftConfigurationException("akka.actor.provider", "'local'", "a proxy needs remoting. Call WithRemoting");
    }

    /// <summary>
    /// Refuses a node that has lost its role. As a proxy it would be ready at once, so a rolling update would go on to the next node.
    /// </summary>
    private static void RequireNoData(RaftRegionOptions options)
    {
        if (options.DataDirectory is { } directory && File.Exists(MapFormat.PathIn(directory)))
        {
            throw options.Wrong(
                nameof(options.Role),
                $"'{options.Role}'",
                $"this node does not have that role in akka.cluster.roles, but it has data of the region in {directory}. Give it the role."
                + " To make it a proxy, remove the node from the region, and then move that directory aside");
        }
    }

    private static Address AddressOf(string contact, Address own, RaftRegionOptions options)
    {
        if (!ActorPath.TryParse(NodeAddress.Normal(contact), out var path) || path.Address is not { Port: > 0 } address)
        {
            throw options.Wrong(ContactPoints, $"'{contact}'", $"an address such as {own.Protocol}://bank@10.0.0.1:5001 is expected");
        }

        return address.Protocol == own.Protocol
            ? address
            : throw options.Wrong(
                ContactPoints,
                $"'{contact}'",
                $"this host uses {own.Protocol}. With WithRaftTls, addresses begin with akka.ssl.tcp, and otherwise with akka.tcp");
    }
}
