using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Identity;

namespace AkkaRaft.Simulation;

/// <summary>
/// Chooses a client's history with the real client's rule, from what the running servers report. It also checks that the client never
/// leaves a working history, and that it follows exactly the restores of its own cluster.
/// </summary>
internal sealed class HistoryFinder(World world, string client, SimulationRandom random)
{
    private HistoryChoice _choice = NewChoice(world);

    /// <summary>Whether a fault kept servers from answering in the last round. The next one begins with what the client saw then.</summary>
    private bool _wasCutOff;

    private bool IsCutOff => world.Network is not { ClientLoss: 0, CutsOffLaterMembers: false };

    /// <summary>Asks the servers in a random order. Some do not answer, and now and then only the founders do.</summary>
    public ClusterHistory Choose()
    {
        var servers = world.Servers;
        var first = random.Below(servers.Count);
        var count = world.Histories.All.Count == 1 ? 1 : servers.Count;
        var reachesOnlyFounders = world.Network.CutsOffLaterMembers;
        for (var i = 0; i < count; i++)
        {
            var server = servers[(first + i) % servers.Count];
            var isReached = !reachesOnlyFounders || server.Index < world.InitialServers;
            if (isReached && server is { Process: ProcessState.Running, Core: { } core } && !random.Chance(world.Network.ClientLoss))
            {
                Observe(core);
            }
        }

        _wasCutOff = IsCutOff;
        return world.Histories.Named(_choice.Current) ?? world.Histories.Latest;
    }

    private static HistoryChoice NewChoice(World world) => new(world.Servers[0].Options.ElectionTimeoutMax);

    private void Observe(ProtocolView server)
    {
        var before = world.Histories.Named(_choice.Current);
        var report = new HistoryReport(server.Id, server.History, server.Configuration.Voters, server.CommitIndex)
        {
            HasLeader = server.Leader is not null,
            IsRestored = server.IsRestored,
            FirstHistory = server.FirstHistory,
        };
        var now = TimeSpan.FromTicks(world.Now);
        var isRefused = !_choice.Observe(report, now);
        if (isRefused)
        {
            // The client fails with WrongCluster, and its operator restarts it.
            _choice = NewChoice(world);
            _choice.Observe(report, now);
        }

        if (before is not null && world.Histories.Named(_choice.Current) is { } after && after != before)
        {
            OnMoved(before, after, isRefused);
        }
    }

    private void OnMoved(ClusterHistory before, ClusterHistory after, bool isRefused)
    {
        world.Statistics.ClientMoves++;
        world.Trace?.Note($"{client} moves from history {before.Number} to history {after.Number}");
        if (isRefused == (after.First == before.First))
        {
            var mistake = isRefused ? "refuses a restore of its own cluster" : "follows another cluster";
            throw new InvariantBrokenException("ClientsKeepTheirHistory", $"{client} {mistake}: history {after.Number}");
        }

        // A client that cannot reach the leader has only its list of voters to go by, and that list may be outdated too.
        var canSeeLeader = !IsCutOff && !_wasCutOff;
        if (after.IsSecond && canSeeLeader && HasWorkedFor(before, Duration.Second))
        {
            throw new InvariantBrokenException("ClientsKeepTheirHistory", $"{client} leaves history {before.Number}, which has a leader");
        }
    }

    private bool HasWorkedFor(ClusterHistory history, long time) =>
        world.LeaderOf(history) is { Process: ProcessState.Running } leader
        && history.Ledger.LastIndexAt(world.Now - time) is > 0 and var earlier
        && earlier < history.Ledger.LastIndex
        && history.Ledger.EntryAt(earlier).Term == leader.Core!.CurrentTerm;
}
