using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>
/// Follows the advice of a server that has halted at a digest, or at a command about which a former leader cannot be asked, or that
/// waits for a lost voter. It does nothing for a halt that must end by itself.
/// </summary>
internal sealed class Operator(World world, SimulationRandom random)
{
    private readonly long _delay = random.Pick([300, 1500]) * Duration.Millisecond;

    /// <summary>The members that will never be back, or null while faults go on. An operator would remove them.</summary>
    private IReadOnlyList<SimulatedServer>? _gone;

    private IEnumerable<ServerId> Gone => _gone?.Select(server => server.Id) ?? [];

    public void OnHealed(IReadOnlyList<SimulatedServer> gone) => _gone = gone;

    public void TakeTurn()
    {
        foreach (var server in world.Servers.Where(each => each is { Process: ProcessState.Running, IsAsking: false, IsStopping: false }))
        {
            if (server.Core!.Halt is { } halt && world.Now - server.HaltedAt > _delay)
            {
                Help(server, halt);
            }
            else if (WaitsForLostVoter(server))
            {
                world.Statistics.CutMarksDeleted++;
                server.DeleteCutMark();
            }
            else if (_gone is not null && server.Rule != world.LatestRule)
            {
                server.BeginStop(restartAfter: Duration.Millisecond);
            }
        }

        world.Schedule(world.Now + random.Exponential(300 * Duration.Millisecond), new SimulatedEvent(EventKind.OperatorTurn, 0));
    }

    /// <summary>Whether a server has cut off a write that was only torn, and waits for a voter whose data are lost.</summary>
    private bool WaitsForLostVoter(SimulatedServer server) => _gone is not null
        && server is { IsOlder: false, Core: { HasCutWrite: true, Leader: null } core }
        && core.AwaitedVoters.Select(id => world.Servers[world.IndexOf(id)])
            .Any(voter => _gone.Contains(voter) || (voter.IsUp ? voter.Core!.History != core.History : !voter.IsIntact));

    private void Help(SimulatedServer server, StateMachineHalted halt)
    {
        if (halt.Failure.Divergence is null)
        {
            SkipIfLeaderIsAway(server, halt);
        }
        else if (server.Rule != (server.Setting ?? world.LatestRule))
        {
            server.BeginStop(restartAfter: Duration.Millisecond);
        }
        else if (!Gone.Contains(server.Id) && world.LeaderOf(server.History) is { Process: ProcessState.Running, Core.Halt: null } leader)
        {
            world.Developer.Propose(leader, Resync.Instance);
        }
        else if (server.IsLeader)
        {
            Accept(server, halt);
        }
    }

    private void Accept(SimulatedServer leader, StateMachineHalted halt)
    {
        // Going back to an earlier rule is the other way out.
        if (_gone is null && random.Chance(0.5))
        {
            world.LatestRule = random.Below(world.LatestRule + 1);
        }
        else if (halt.AppliedBy.Except(Gone).Intersect(leader.Log.Configuration.Learners).ToList() is [var learner, ..])
        {
            world.Administrator.Change(leader, new PromoteMember(learner));
        }
        else if (!halt.AppliedBy.Except(Gone).Any())
        {
            world.Statistics.ChangesAccepted++;
            Skip(leader, halt, all: false);
        }
    }

    /// <summary>Where the code changes, <see cref="ActingWorkload"/> deploys a fix instead.</summary>
    private void SkipIfLeaderIsAway(SimulatedServer server, StateMachineHalted halt)
    {
        var isOwnJob = world.Acting?.Changes is CodeChanges.Never or CodeChanges.RollingUpgrade && halt.Reason == HaltReason.LeaderUnheard;
        if (isOwnJob && _gone is not null && server.History.Invariants.Halts.IsLeaderAway(server, halt.Failure.Index))
        {
            world.Statistics.OperatorSkips++;
            Skip(server, halt, all: true);
        }
    }

    /// <summary>Every member must agree, so those that are gone are removed first, one at each turn.</summary>
    private void Skip(SimulatedServer leader, StateMachineHalted halt, bool all)
    {
        // A member that has formed a second cluster never answers this one either.
        var seconds = world.Servers.Where(server => server.History.IsSecond && server.History != leader.History);

        // The administrator may have added a server again that was gone, and it may lead.
        var gone = _gone?.Concat(seconds).Where(server => server != leader && leader.Log.Configuration.IsMember(server.Id)).ToList() ?? [];
        if (gone.Count == 0)
        {
            world.Developer.Propose(leader, new SkipEntry(halt.Failure.Index) { Covers = all ? halt.Failure.Kind : null });
            return;
        }

        foreach (var server in _gone!.Where(server => server != leader))
        {
            server.Stop("it is removed", restartAfter: -1);
            server.RestartAfter(-1);
        }

        world.Administrator.Change(leader, new RemoveMember(gone[0].Id));
    }
}
