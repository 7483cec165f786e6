using Akka.Actor;
using Akka.Actor.Setup;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Carries a host's regions from the builder to the services, which see only the actor system.</summary>
internal sealed class HostedRegions : Setup
{
    public Dictionary<string, HostedRegion> ByName { get; } = [];

    public static IReadOnlyDictionary<string, HostedRegion> Of(ActorSystem system) =>
        system.Settings.Setup.Get<HostedRegions>().GetOrElse(new HostedRegions()).ByName;

    /// <summary>The regions of which this host is a node and not a proxy, in the order of their names.</summary>
    public static IReadOnlyList<HostedRegion> WithData(ActorSystem system) =>
        [.. Of(system).Values.Where(region => !region.IsProxyIn(system)).OrderBy(region => region.Name, StringComparer.Ordinal)];
}
