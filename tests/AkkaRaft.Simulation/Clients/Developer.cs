using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>How the cluster gets past a command that the state machine cannot apply.</summary>
internal enum Remedy
{
    Skip,
    FixedCode,
}

/// <summary>
/// Owns the state machine: activates rules, sends commands that it cannot apply, and skips them or deploys fixed code. The code is
/// fixed after a skip too, so a server that misses the decision would apply the entry.
/// </summary>
internal sealed class Developer(World world, SimulationRandom random)
{
    private readonly Dictionary<(ClusterHistory History, long Index), long> _fixedAt = [];
    private long _proposesUntil;

    public void Begin(long proposesUntil)
    {
        _proposesUntil = proposesUntil;
        TakeTurn();
    }

    /// <summary>A server gets the latest code when it starts.</summary>
    public bool HasFixed(SimulatedServer server, long index) =>
        _fixedAt.TryGetValue((server.History, index), out var time) && server.StartedAt >= time;

    public void TakeTurn()
    {
        foreach (var server in world.Servers.Where(server => server is { Process: ProcessState.Running, Core.FailedAt.Value: > 0 }))
        {
            Repair(server, server.Core!.FailedAt.Value);
        }

        FixSkipped();
        if (world.Now < _proposesUntil && world.Leader is { } leader)
        {
            ProposeSomething(leader);
            Ask(random.Pick(world.Running), new ReadRegister("any"));
        }

        world.Schedule(world.Now + random.Exponential(50 * Duration.Millisecond), new SimulatedEvent(EventKind.DeveloperTurn, 0));
    }

    public void Poison(SimulatedServer server, Remedy remedy) => Ask(server).MakePoison(remedy);

    public void Propose(SimulatedServer server, EntryPayload decision) => Ask(server).MakeDecision(decision);

    /// <summary>Waits until no former leader, and no message of one, can report a skipped entry as committed without the decision.</summary>
    public void FixSkipped()
    {
        var history = world.Histories.Latest;
        foreach (var (skipped, decision) in history.Ledger.Skips)
        {
            if (!_fixedAt.ContainsKey((history, skipped))
                && world.Servers.All(server => !server.IsLeader || server.Core!.CommitIndex >= decision))
            {
                _fixedAt[(history, skipped)] = Math.Max(world.Now, world.Network.Links.Max(link => link.LastArrival)) + 1;
            }
        }
    }

    private void ProposeSomething(SimulatedServer leader)
    {
        if (random.Chance(0.01))
        {
            for (var count = random.Pick([1, 1, 2]); count > 0; count--)
            {
                Poison(leader, random.Chance(0.85) ? Remedy.Skip : Remedy.FixedCode);
            }
        }
        else if (random.Chance(0.02))
        {
            Propose(leader, random.Chance(0.5) ? new ActivateVersion(leader.Build.LatestVersion) : CompareStates.Instance);
        }
        else if (random.Chance(0.02))
        {
            UpgradeOneServer(leader);
        }
    }

    /// <summary>The next version of the state machine is released once the last one is active.</summary>
    private void UpgradeOneServer(SimulatedServer leader)
    {
        if (leader.StateMachine.Rules == world.LatestBuild.LatestVersion)
        {
            world.LatestBuild = world.LatestBuild.Next with { LatestVersion = world.LatestBuild.LatestVersion + 1 };
        }

        var outdated = world.Servers.FirstOrDefault(server => server.IsUp && server.Build != world.LatestBuild);
        outdated?.Stop("it gets new rules", restartAfter: Duration.Millisecond);
    }

    private void Repair(SimulatedServer server, long index)
    {
        if (server.Core!.UnhealthyReasons.HasFlag(UnhealthyReasons.Diverged))
        {
            return;
        }

        if (world.AttemptOf(server.History.Ledger.EntryAt(index).Payload)!.Remedy == Remedy.FixedCode)
        {
            _fixedAt.TryAdd((server.History, index), world.Now);
            server.Stop("it gets fixed code", restartAfter: Duration.Millisecond);
        }
        else if (server.IsLeader && random.Chance(0.3))
        {
            Skip(server, new SkipEntry(new LogIndex(index)));
        }
    }

    /// <summary>It also asks while an earlier request is in progress, like a client that retries.</summary>
    private void Skip(SimulatedServer leader, SkipEntry skip)
    {
        // The leader refuses while a member is absent. An operator would remove that member, which would leave few of the other faults.
        if (world.Now - leader.HaltedAt > Duration.Second)
        {
            leader.ProposeUnchecked(skip);
        }
        else
        {
            Propose(leader, skip);
        }
    }

    private Attempt Ask(SimulatedServer server, ReadRegister? read = null)
    {
        var attempt = world.NewAttempt(number => new Attempt(number, Administrator.Number, read) { Consistency = ReadConsistency.Local });
        world.Schedule(world.Now, new SimulatedEvent(EventKind.Request, server.Index, 0, attempt));
        return attempt;
    }
}
