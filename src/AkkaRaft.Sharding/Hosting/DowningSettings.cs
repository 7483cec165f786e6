using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Sharding.Links;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>The recommended settings of Akka.Cluster for the hosts of regions, and for their front ends.</summary>
internal static class DowningSettings
{
    private const string ShutdownKey = "akka.cluster.run-coordinated-shutdown-when-down";
    private const string StableAfterKey = "akka.cluster.split-brain-resolver.stable-after";

    public static Config Of(string? role) => ConfigurationFactory.ParseString(
        $$"""
        # Akka's default resolver, keep-majority, removes dead members. Only then can Akka.Cluster admit other nodes.
        akka.cluster.split-brain-resolver {
          # Front ends must not outvote the nodes that have the data.
          keep-majority.role = "{{role}}"

          # Otherwise a second failure soon after the first downs all members.
          down-all-when-unstable = off
        }

        # DowningMonitor ends only the downed hosts that have no replicas.
        {{ShutdownKey}} = off
        """);

    public static TimeSpan StableAfter(ActorSystem system) => system.Settings.Config.GetTimeSpan(StableAfterKey);

    /// <summary>Warns if the host of a region lacks these settings, so that Akka.Cluster may end it.</summary>
    public static void WarnIfMissing(ActorSystem system, string region)
    {
        var settings = Cluster.Get(system).Settings;
        if (settings.RunCoordinatedShutdownWhenDown && settings.DowningProviderType != typeof(NoDowning))
        {
            BoundedLog.For(system).Warning(
                "{Region}: Akka.Cluster ends this host if most nodes die, although it may then have the only copy of the data."
                + " Call WithRaftDowning on all members",
                region);
        }
    }

    /// <exception cref="RaftConfigurationException">The host's own settings would defeat these.</exception>
    public static void Check(ActorSystem system, string? role)
    {
        if (!ClusterMembers.IsIn(system))
        {
            throw new RaftConfigurationException("akka.actor.provider", "not 'cluster'", "WithRaftDowning needs one. Call WithClustering");
        }

        var cluster = Cluster.Get(system);
        if (cluster.Settings.DowningProviderType != typeof(SplitBrainResolverProvider))
        {
            throw new RaftConfigurationException(
                "akka.cluster.downing-provider-class", "not Akka's split-brain resolver", "WithRaftDowning needs it. Remove the setting");
        }

        if (cluster.Settings.RunCoordinatedShutdownWhenDown)
        {
            throw new RaftConfigurationException(ShutdownKey, "on", "it would end hosts that their groups need. Remove the setting");
        }

        var hasRole = role is null || cluster.SelfRoles.Contains(role);
        var regions = HostedRegions.WithData(system);
        var runsRegion = regions.Count > 0;
        if (hasRole != runsRegion)
        {
            var advice = runsRegion
                ? "this host runs a region, so add that role to its akka.cluster.roles"
                : "this host runs no region. Pass a role that only the hosts with a region have, on all hosts";
            throw new RaftConfigurationException("The role of WithRaftDowning", role is null ? "not set" : $"'{role}'", advice);
        }

        // Such a region would wait for the front ends to form it.
        if (role is not null && regions.FirstOrDefault(region => region.Options.Role is null) is { } open)
        {
            var advice = $"not all members run the region '{open.Name}'. Set it to '{role}'";
            throw open.Options.Wrong(nameof(RaftRegionOptions.Role), "not set", advice);
        }
    }
}
