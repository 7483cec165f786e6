using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>
/// Ends all faults and heals a random set of servers. If they can serve, they must do so within a time limit, and keep one leader. If they
/// have no majority with data, they must commit nothing.
/// </summary>
internal sealed class Healing(World world, FaultInjector faults, SimulationRandom random)
{
    /// <summary>How long healed servers may take to elect, to catch up and to serve: many election timeouts.</summary>
    private const long Bound = 15 * Duration.Second;

    /// <summary>How many times that limit is granted while a server is still catching up.</summary>
    private const int MostBounds = 20;

    /// <summary>
    /// How long an earlier leadership transfer may disrupt the servers after the last in-flight message has arrived. The leader aborts the
    /// transfer after an election timeout, and TimeoutNow may arrive twice.
    /// </summary>
    private const long TransferTime = 2 * Duration.Second;

    /// <summary>How long they must then keep their leader.</summary>
    private const long CalmTime = 2 * Duration.Second;

    private readonly int[] _completedBefore = [.. world.Clients.Select(client => client.Completed)];

    /// <summary>The last entry that each server has applied since the healing. A restart does not undo that progress.</summary>
    private readonly long[] _mostApplied = new long[world.Servers.Count];

    private List<SimulatedServer> _healed = [];

    /// <summary>Whether all servers use pre-vote and check-quorum, so that a server that cannot win disrupts nobody.</summary>
    private bool IsProtected => world.Servers.All(each => each.Options is { PreVote: true, CheckQuorum: true });

    /// <summary>Heals the cluster and checks the outcome.</summary>
    public void Check()
    {
        faults.EndAll();
        var intact = world.Running.Where(server => server.IsIntact).ToList();
        var prospect = world.Prospects.Of(intact);
        world.Statistics.Prospects[(int)prospect]++;
        Heal(prospect switch
        {
            Prospect.Serves => PickMajority(intact),
            Prospect.Stops => [.. intact.Where(_ => random.Chance(0.7))],
            _ => intact,
        });
        var names = string.Join(", ", _healed.Select(server => server.Id));
        world.Trace?.Note($"healed: {names}; prospect: {prospect}");
        var settledFrom = Math.Max(world.Now, world.Network.Links.Max(link => link.LastArrival)) + TransferTime;
        if (prospect == Prospect.Forms && DoesFormerClusterReturn(settledFrom - TransferTime))
        {
            prospect = Prospect.Open;
        }

        switch (prospect)
        {
            case Prospect.Serves or Prospect.Forms:
                RequireService(prospect == Prospect.Serves ? world.Ledger.LastIndex : 0, settledFrom);
                if (!IsDisruptedByRemovedServer())
                {
                    RequireCalm();
                    world.Acting?.RequireProgress();
                    new HealthTrial(world, _healed, random).Run();
                }

                break;
            case Prospect.Stops:
                RequireStandstill(settledFrom);
                break;
            case Prospect.Open:
                world.RunUntil(settledFrom + Bound);
                break;
        }
    }

    /// <summary>
    /// Whether late messages of a former leader give an emptied member its data again. The others then rightly refuse to form a cluster.
    /// </summary>
    private bool DoesFormerClusterReturn(long lastArrival)
    {
        var former = world.Histories.All.Where(history => !history.Ledger.Initial.Voters.IsEmpty).ToList();
        world.RunUntil(lastArrival);
        return _healed.Exists(server => former.Exists(history => history == world.Histories.Named(server.Core?.History ?? 0)));
    }

    private void RequireService(long commitBefore, long settledFrom)
    {
        var since = Duration.Text(world.Now);
        var deadline = world.Now + Bound;
        NoteProgress();
        var slowest = Slowest();
        RestartSecondCluster(settledFrom - TransferTime);
        for (var tries = 1; !world.RunUntil(IsLive, deadline); tries++)
        {
            // A member that lags by thousands of entries gets more time, as long as it makes progress. Clients may have to wait for it only
            // until it has the entries that were committed at the healing.
            var slowestBefore = slowest;
            slowest = Slowest();
            var mayWait = slowestBefore < commitBefore || HaveServedAll();
            if (slowest <= slowestBefore || tries == MostBounds || !mayWait)
            {
                throw new InvariantBrokenException("Liveness", $"since {since} s not all healed servers serve: {Describe()}{Waiting()}");
            }

            deadline = world.Now + Bound;
            foreach (var client in world.Clients.Where(HasBeenServed))
            {
                // With the smallest batches a learner catches up only if clients leave it the time.
                client.MeanThinkTime *= 2;
            }
        }

        bool IsLive()
        {
            NoteProgress();
            return world.Now >= settledFrom && world.Leader is { } leader && IsSettled(leader, commitBefore) && HaveServedAll();
        }
    }

    /// <summary>
    /// Whether a healed server was removed afterwards, in a cluster without pre-vote or check-quorum. It then deposes each leader
    /// (dissertation, section 4.2.3). A real server always has both.
    /// </summary>
    private bool IsDisruptedByRemovedServer() =>
        !IsProtected && _healed.Exists(server => !world.Leader!.Log.Configuration.IsMember(server.Id));

    private void RequireCalm()
    {
        var term = world.Leader!.Core!.CurrentTerm;
        world.RunUntil(world.Now + CalmTime);
        if (world.Leader?.Core!.CurrentTerm != term)
        {
            throw new InvariantBrokenException("Liveness", $"healed servers have left the leader of term {term}: {Describe()}");
        }
    }

    /// <summary>
    /// Follows the advice of a founder that has met an older cluster which is no longer needed: stop that one, and restart the founder. It
    /// cannot resume by itself, because the silence of the older cluster proves nothing.
    /// </summary>
    private void RestartSecondCluster(long lastArrival)
    {
        var latest = world.Histories.Latest;
        if (latest.Number == 0 || latest.Ledger.RestoredUpTo > 0)
        {
            return;
        }

        foreach (var older in world.Servers.Where(server => server.History.Number < latest.Number).Except(_healed))
        {
            older.Stop("its cluster is no longer needed", restartAfter: -1);
            older.RestartAfter(-1);
        }

        world.RunUntil(lastArrival);
        foreach (var stopped in _healed.Where(server => server.Core?.OlderHistory is not null))
        {
            stopped.Stop("an operator restarts it", restartAfter: 0);
        }
    }

    /// <summary>Without a majority with data, nothing is committed, and no server with check-quorum remains leader.</summary>
    private void RequireStandstill(long settledFrom)
    {
        world.RunUntil(settledFrom);
        var committed = Committed();
        world.RunUntil(world.Now + Bound);
        if (Committed() != committed || world.Servers.Any(server => server.IsLeader && server.Options.CheckQuorum && !server.History.IsSecond))
        {
            throw new InvariantBrokenException(
                "Liveness", $"no majority with data is left, and {Committed() - committed} entries were committed: {Describe()}");
        }

        long Committed() => world.Histories.All.Where(history => !history.IsSecond).Sum(history => history.Ledger.LastIndex);
    }

    private void NoteProgress()
    {
        foreach (var server in _healed)
        {
            // A halted member gets the leader's state only once the leader is past its own halts.
            var pacer = server.Core?.Halt is not null && world.Leader is { Core.Halt: not null } halted ? halted : server;
            _mostApplied[server.Index] = Math.Max(_mostApplied[server.Index], pacer.Core?.LastApplied.Value ?? 0);
        }
    }

    /// <summary>The progress of the member that lags most.</summary>
    private long Slowest() =>
        _healed.Where(server => world.Ledger.Configuration.IsMember(server.Id) && !server.History.IsSecond)
            .Select(server => _mostApplied[server.Index]).DefaultIfEmpty().Min();

    /// <summary>
    /// Whether no membership change is in progress, all healed members follow the leader and have the committed entries, and none of them
    /// is preferred as leader.
    /// </summary>
    private bool IsSettled(SimulatedServer leader, long commitBefore)
    {
        var configuration = leader.Log.Configuration;
        if (configuration.IsJoint || leader.Log.ConfigurationIndex > leader.Core!.CommitIndex.Value)
        {
            return false;
        }

        // An empty server may form a second cluster even now, before the first leader reaches it. It then waits for an operator.
        return _healed.TrueForAll(server => !configuration.IsMember(server.Id) || server.History.IsSecond
            || (server.Core is { } core && core.LastApplied.Value >= commitBefore && core.Leader == leader.Id
                && !configuration.Promotable.Contains(server.Id) && core.FailedAt == LogIndex.Zero && HasStateOf(leader, server)
                && (!configuration.IsVoter(server.Id) || !IsPreferred(server, leader))));
    }

    /// <summary>The log has no digests while a member that is gone holds the cluster at an earlier format.</summary>
    private bool HasStateOf(SimulatedServer leader, SimulatedServer server) => server.Rule == world.LatestRule && !server.IsStopping
        && (leader.Log.Configuration.Format < ClusterFormat.Digests
            || server.StateMachine.Drift == leader.StateMachine.Drift.At(server.StateMachine.State.LastApplied));

    /// <summary>Leadership stays with the leader's build, whatever the priorities say.</summary>
    private static bool IsPreferred(SimulatedServer server, SimulatedServer leader) =>
        server.Options.Priority > leader.Options.Priority && server.Build == leader.Build;

    private bool HaveServedAll() => world.Clients.All(HasBeenServed);

    private bool HasBeenServed(SimulatedClient client) => client.Completed >= _completedBefore[client.Number] + 2;

    /// <summary>
    /// Picks random servers that have their data, and form a majority of every configuration that may be in effect. A server with data of
    /// another history, or with restored data, cannot join them: it has to wait for an operator.
    /// </summary>
    private List<SimulatedServer> PickMajority(List<SimulatedServer> intact)
    {
        var configurations = world.Prospects.ConfigurationsInForce();
        var healed = intact.Where(server => server.CanJoin
            && (IsProtected || configurations.Exists(configuration => configuration.IsMember(server.Id)))).ToList();
        var mayChange = world.Administrator.IsWaiting;
        for (var tries = random.Below(healed.Count + 1); tries > 0; tries--)
        {
            var without = random.Pick(healed);
            if (!mayChange && configurations.TrueForAll(configuration => Prospects.IsEnough(
                configuration, id => id != without.Id && IsHealed(id) && world.Prospects.HasData(id, configuration))))
            {
                healed.Remove(without);
            }
        }

        return healed;

        bool IsHealed(ServerId id) => healed.Exists(server => server.Id == id);
    }

    /// <summary>Clears all faults for some servers. The others are stopped or isolated permanently.</summary>
    private void Heal(List<SimulatedServer> healed)
    {
        _healed = healed;
        world.Operator.OnHealed(gone: [.. world.Servers.Except(healed)]);
        var drift = Math.Min(0.02, world.MaxClockDrift ?? 1);
        foreach (var server in world.Running)
        {
            server.EndStall();
            server.SlowStores = 0;
            server.Clock.SetRate(world.Now, 1 - drift + (2 * drift * random.Fraction()));
            if (healed.Contains(server))
            {
                server.RestartAfter(random.Between(0, 500 * Duration.Millisecond));
            }
            else
            {
                Exclude(server);
            }
        }

        foreach (var client in world.Clients.Where(_ => healed.Count > 0))
        {
            client.MeanThinkTime = Math.Max(client.MeanThinkTime, 50 * Duration.Millisecond);
            client.Finder = null;
            client.Knows = [.. healed.Select(server => server.Index)];
        }
    }

    /// <summary>Excludes a server from the healed ones: it is stopped, or partitioned from them in one or both directions.</summary>
    private void Exclude(SimulatedServer server)
    {
        // A server that can still send or receive may disrupt servers without pre-vote, so liveness is not guaranteed then.
        var fate = random.Below(IsProtected ? 4 : 2);

        // A restore that needs none of the healed servers would begin a later history, in which they could not be required to serve.
        var mayRestoreAlone = server.HoldsRestoredData && !_healed.Exists(healed => server.Members.Contains(healed.Id));
        if (fate == 0 || mayRestoreAlone)
        {
            server.Stop("it goes away for good", restartAfter: -1);
            server.RestartAfter(-1);
            return;
        }

        world.Trace?.Note($"{server.Id} is cut off for good, {(fate == 1 ? "both ways" : fate == 2 ? "and can hear" : "and can speak")}");
        foreach (var other in _healed)
        {
            world.Network.Cut(server.Index, other.Index, fate == 3 ? 0 : 1);
            world.Network.Cut(other.Index, server.Index, fate == 2 ? 0 : 1);
        }
    }

    private string Waiting()
    {
        var waiting = world.Clients.Where(client => !HasBeenServed(client)).ToList();
        var configuration = world.Leader?.Log.Configuration.ToString() ?? "unknown";
        return $"; {configuration}; {waiting.Count} clients wait{string.Concat(waiting.Select(client => $", {client}"))}";
    }

    private string Describe() => string.Join("; ", _healed.Select(server => server.Core is { } core
        ? $"{server.Id} {core.Role} in t{core.CurrentTerm}, {core.LastApplied}/{core.CommitIndex}/{core.LastLogIndex}, "
            + $"leader {core.Leader?.Value ?? "unknown"}"
        : $"{server.Id} {server.Process}"));
}
