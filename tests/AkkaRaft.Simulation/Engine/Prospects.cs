using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>What servers can do with the data that they have.</summary>
internal enum Prospect
{
    /// <summary>They are a majority with data: they serve.</summary>
    Serves,

    /// <summary>No member has a history: a cluster forms, from restored data if there is any, and serves.</summary>
    Forms,

    /// <summary>There is no majority with data, and a member keeps the remaining data: nothing is committed.</summary>
    Stops,

    /// <summary>It depends on which of several configurations takes effect, or on which messages arrive before a cluster forms.</summary>
    Open,
}

/// <summary>Judges, from the disks that are left, what the cluster can do.</summary>
internal sealed class Prospects(World world)
{
    /// <summary>What some servers can do without the others.</summary>
    public Prospect Of(IReadOnlyCollection<SimulatedServer> servers)
    {
        var configurations = ConfigurationsInForce();
        if (configurations.TrueForAll(configuration => IsEnough(configuration, id => IsThere(id) && HasData(id, configuration))))
        {
            return Prospect.Serves;
        }

        // A damaged disk does no harm before the next start, and a rolled-back disk may be mistaken for the current one.
        if (configurations.Exists(configuration => Majorities.Has(configuration, id => MayCount(ServerOf(id), configuration))))
        {
            return Prospect.Open;
        }

        if (servers.Any(server => server is { HistoryName: 0, Absent.Count: > 0 }))
        {
            return Prospect.Open;
        }

        if (servers.FirstOrDefault(server => Forms(server.Members, servers)) is not { } founder)
        {
            // An empty member that is not among these servers may have confirmed the founder already.
            return servers.Any(server => Forms(server.Members, [.. world.Servers])) ? Prospect.Open : Prospect.Stops;
        }

        // An unlisted server with data prevents the formation if it reaches a member in time, or already has.
        var mayBeStopped = world.Servers.Any(other => !founder.Members.Contains(other.Id) && other.IsInUse);
        return mayBeStopped ? Prospect.Open : Prospect.Forms;

        bool IsThere(ServerId id) => servers.Any(server => server.Id == id);
    }

    /// <summary>
    /// Whether a configuration can count on a server: it runs on the disk that was admitted, and knows that it was. A learner may still
    /// have to learn it.
    /// </summary>
    public bool HasData(ServerId id, ClusterConfiguration configuration)
    {
        var server = ServerOf(id);
        return server.IsIntact && MayCount(server, configuration)
            && (!configuration.IsVoter(id) || server.DurableLog.Configuration.Admits(id, server.Disk.Incarnation));
    }

    /// <summary>Whether servers with data remain a majority of every configuration that may be in effect, without these servers.</summary>
    public bool MayLose(params IReadOnlyList<SimulatedServer> lost) => !world.Administrator.IsWaiting
        && ConfigurationsInForce().TrueForAll(configuration => KeepsMajority(configuration, configuration.Learners, lost));

    /// <summary>Whether servers with data are a majority of a configuration, whichever of some learners become voters too.</summary>
    public bool KeepsMajority(ClusterConfiguration configuration, IEnumerable<ServerId> learners, params IReadOnlyList<SimulatedServer> without)
    {
        // In the worst case, only the learners without data become voters.
        return Majorities.Has(configuration, IsThere)
            && Majorities.Has(ClusterConfiguration.Of(configuration.Voters.Union(learners.Where(id => !IsThere(id)))), IsThere);

        bool IsThere(ServerId id) => without.All(lost => lost.Id != id) && HasData(id, configuration);
    }

    /// <summary>The latest history's last committed configuration, and all later ones in any log, in memory or on disk.</summary>
    public List<ClusterConfiguration> ConfigurationsInForce()
    {
        var (latest, ledger) = (world.Histories.Latest, world.Ledger);
        var all = new List<ClusterConfiguration> { ledger.Configuration };
        foreach (var log in world.Servers.Where(server => world.Histories.Named(server.HistoryName) == latest)
            .SelectMany<SimulatedServer, SimulatedLog>(server => [server.Log, server.DurableLog]))
        {
            if (log.ConfigurationIndex > ledger.ConfigurationIndex && !all.Contains(log.Configuration))
            {
                all.Add(log.Configuration);
            }
        }

        return all;
    }

    /// <summary>Whether the servers are a quorum, even if a learner is promoted because it last reported that it had caught up.</summary>
    public static bool IsEnough(ClusterConfiguration configuration, Func<ServerId, bool> isThere) =>
        Majorities.Has(configuration, isThere)
        && Majorities.Has(
            ClusterConfiguration.Of(configuration.Voters.Union(configuration.Promotable.Where(id => !isThere(id)))), isThere);

    /// <summary>
    /// Whether members form a cluster: they agree on the member list, none has a history, and at most one has restored data.
    /// </summary>
    private bool Forms(IReadOnlyList<ServerId> members, IReadOnlyCollection<SimulatedServer> servers)
    {
        var all = members.Select(ServerOf).ToList();
        return all.Count > 0
            && all.TrueForAll(member => servers.Contains(member) && member.HistoryName == 0 && member.Members.SequenceEqual(members))
            && all.Count(member => member.HoldsRestoredData) <= 1;
    }

    private static bool MayCount(SimulatedServer server, ClusterConfiguration configuration) =>
        server.Process != ProcessState.Refused && !server.History.IsSecond && configuration.Admits(server.Id, server.Disk.Incarnation);

    private SimulatedServer ServerOf(ServerId id) => world.Servers[world.IndexOf(id)];
}
