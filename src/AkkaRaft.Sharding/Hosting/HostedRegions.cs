using Akka.Actor;
using Akka.Actor.Setup;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Carries a host's regions from the builder to the services, which see only the actor system.</summary>
internal sealed class HostedRegions : Setup
{
    public Dictionary<string, HostedRegion> ByName { get; } = [];

    public static IReadOnlyDictionary<string, HostedRegion> Of(ActorSystem system) =>
        system.Settings.Setup.Get<HostedRegions>().GetOrElse(new HostedRegions()).ByName;
}
