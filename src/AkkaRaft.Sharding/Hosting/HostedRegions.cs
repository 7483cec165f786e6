using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Setup;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Carries a host's regions from the builder to the services, which see only the actor system.</summary>
internal sealed class HostedRegions : Setup
{
    private readonly ConcurrentDictionary<string, bool> _backupFolders = new();

    public Dictionary<string, HostedRegion> ByName { get; } = [];

    /// <summary>Returns true for the first region of a host that wants to keep the schedule of a folder.</summary>
    public static bool TryClaimBackups(ActorSystem system, string folder) =>
        system.Settings.Setup.Get<HostedRegions>().Value._backupFolders.TryAdd(Path.GetFullPath(folder), true);

    public static IReadOnlyDictionary<string, HostedRegion> Of(ActorSystem system) =>
        system.Settings.Setup.Get<HostedRegions>().GetOrElse(new HostedRegions()).ByName;

    /// <summary>The regions of which this host is a node and not a proxy, in the order of their names.</summary>
    public static IReadOnlyList<HostedRegion> WithData(ActorSystem system) =>
        [.. Of(system).Values.Where(region => !region.IsProxyIn(system)).OrderBy(region => region.Name, StringComparer.Ordinal)];
}
