namespace AkkaRaft.Simulation;

/// <summary>What a command does with a timer.</summary>
internal enum TimerUse
{
    None,
    Single,
    Periodic,
    Cancel,
}

/// <summary>Where a command throws.</summary>
internal enum Bug
{
    None,
    Everywhere,
    OnSomeServers,
    InSomeRuns,

    /// <summary>A bad deployment: on each server that has started since the command was sent.</summary>
    AfterRestart,
}

/// <summary>A command that uses timers and events, and may throw. It leaves the registers alone.</summary>
internal sealed class Act
{
    public TimerUse Timer { get; init; }

    public string TimerName { get; init; } = "";

    /// <summary>The timer's delay, and its period if it has one.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The command of the timer that it starts.</summary>
    public Act? Then { get; init; }

    /// <summary>How many events it publishes.</summary>
    public int Events { get; init; }

    /// <summary>Fixed code sets it to <see cref="Bug.None"/>.</summary>
    public Bug Bug { get; set; }

    /// <summary>Chooses the servers or the runs.</summary>
    public ulong Salt { get; init; }

    public long SentAt { get; init; }

    /// <summary>Whether it ever had a bug, so that it may be left out.</summary>
    public bool IsRisky { get; init; }

    public TimeSpan Period => Timer == TimerUse.Periodic ? Delay : TimeSpan.Zero;

    public bool ThrowsOn(SimulatedServer server) => Bug switch
    {
        Bug.Everywhere => true,
        Bug.OnSomeServers => new SimulationRandom(Salt + (ulong)server.Index).Chance(0.6),
        Bug.InSomeRuns => new SimulationRandom(Salt + (ulong)server.Index + (16 * (ulong)server.Life)).Chance(0.6),
        Bug.AfterRestart => server.StartedAt > SentAt,
        _ => false,
    };
}
