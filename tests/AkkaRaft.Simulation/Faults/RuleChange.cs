namespace AkkaRaft.Simulation;

/// <summary>Changes what <c>Apply</c> does, without a new version of the state machine: between servers, or between starts.</summary>
internal sealed class RuleChange(World world, SimulationRandom random)
{
    /// <summary>Returns what ends the fault, or null.</summary>
    public Action? Begin(SimulatedServer target)
    {
        var rule = 1 + random.Below(1000);
        if (random.Chance(0.4))
        {
            target.Setting = rule;
            Restart(target, isGraceful: random.Chance(0.5));
            return () => target.Setting = null;
        }

        world.LatestRule = rule;
        world.LatestBuild = world.Acting is null ? world.LatestBuild.Next : world.LatestBuild;
        var isGraceful = random.Chance(0.6);
        foreach (var server in random.Chance(0.6) ? world.Servers : [target])
        {
            Restart(server, isGraceful);
        }

        return null;
    }

    private void Restart(SimulatedServer server, bool isGraceful)
    {
        var downTime = random.Between(1, 500) * Duration.Millisecond;
        if (isGraceful)
        {
            server.BeginStop(downTime);
        }
        else
        {
            server.Stop("it gets another rule", downTime);
        }
    }
}
