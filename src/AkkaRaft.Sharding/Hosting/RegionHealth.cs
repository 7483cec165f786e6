using Akka.Actor;
using AkkaRaft.Hosting;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Node;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>The health of a region's node or proxy. It asks only that actor, so it wakes no group.</summary>
/// <remarks>
/// A new region forms only when all members run it, so a rolling update that adds one cannot wait for it. It only warns if the host has
/// something older, whose own check then decides when the update goes on.
/// </remarks>
internal sealed class RegionHealth(HostedRegion region) : HealthProbes
{
    protected override async Task<HealthFacts> AskAsync(IActorRef node)
    {
        var condition = await ConditionOfAsync(node).ConfigureAwait(false);
        if (!condition.IsNew || !await HasOlderAsync(region.Running.System).ConfigureAwait(false))
        {
            return condition;
        }

        var why = condition.WaitReason ?? "its groups are electing their first leaders";
        var notice = $"'{region.Name}' takes no commands on this host yet: {why}";
        return new HealthFacts([]) { Notice = notice, Warnings = condition.Warnings };
    }

    private static Task<HealthFacts> ConditionOfAsync(IActorRef node) => node.Ask<HealthFacts>(new GetCondition(), Timeout);

    /// <summary>Whether the host has a single group, or a region that is not new. One that is still starting fails its own check.</summary>
    private async Task<bool> HasOlderAsync(ActorSystem system)
    {
        foreach (var other in HostedRegions.Of(system).Values.Where(other => other != region))
        {
            if (!other.HasStarted || !(await ConditionOfAsync(other.Running.Node).ConfigureAwait(false)).IsNew)
            {
                return true;
            }
        }

        return HostedServers.Of(system).All.Count > 0;
    }
}
