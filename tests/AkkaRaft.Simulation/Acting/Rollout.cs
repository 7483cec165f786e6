namespace AkkaRaft.Simulation;

/// <summary>Deploys builds with graceful shutdowns: to all servers at once, or to one at a time in any order.</summary>
internal sealed class Rollout(World world, SimulationRandom random)
{
    private readonly List<SimulatedServer> _waiting = [];

    public bool IsDone => _waiting.Count == 0 && world.Servers.All(IsReady);

    public void Begin()
    {
        world.Statistics.Rollouts++;
        _waiting.AddRange(world.Servers);
        if (random.Chance(0.7))
        {
            return;
        }

        foreach (var server in world.Servers)
        {
            RestartIfRunning(server);
        }
    }

    /// <summary>Like a readiness check, it looks only at the servers that have the new build.</summary>
    public void Continue()
    {
        if (_waiting.Count > 0 && world.Servers.Except(_waiting).All(IsReady) && random.Chance(0.2))
        {
            RestartIfRunning(random.Pick(_waiting));
        }
    }

    /// <summary>A server that is paused, down or starting gets its turn later.</summary>
    private void RestartIfRunning(SimulatedServer server)
    {
        if (server is { Process: ProcessState.Running, IsAsking: false })
        {
            _waiting.Remove(server);
            server.BeginStop(restartAfter: random.Between(1, 300) * Duration.Millisecond);
        }
    }

    private bool IsReady(SimulatedServer server) =>
        server.Build == world.LatestBuild && server.Core is { Leader: not null, IsStateCurrent: true, Halt: null };
}
