using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core;

/// <summary>How well a follower would do as the leader. It tells the leader in each reply to <see cref="AppendEntries"/>.</summary>
public enum HealthLevel
{
    /// <summary>Nothing is wrong with the follower.</summary>
    Healthy,

    /// <summary>
    /// The follower may lead, but it does not relieve a slow leader, and its priority does not count. Its journal or its state machine is
    /// slow, or was a moment ago; it waits for a former leader; it has halted at a later entry than its leader; or its host is stopping.
    /// </summary>
    Degraded,

    /// <summary>The follower declines leadership, for one of the reasons in <see cref="UnhealthyReasons"/>.</summary>
    Unhealthy,
}

/// <summary>The reasons why a server is unhealthy, so that it neither leads nor serves.</summary>
[Flags]
internal enum UnhealthyReasons
{
    /// <summary>The server is healthy.</summary>
    None = 0,

    /// <summary>The journal has confirmed no write for <see cref="ProtocolOptions.MaxWriteStall"/>.</summary>
    JournalStalled = 1,

    /// <summary>The disk is full.</summary>
    DiskFull = 2,

    /// <summary>A committed entry has waited for the state machine for <see cref="ProtocolOptions.MaxApplyDelay"/>.</summary>
    ApplyLagging = 4,

    /// <summary>The state machine has halted at an entry that it cannot apply.</summary>
    StateMachineHalted = 8,

    /// <summary>The state contradicts a digest in the log.</summary>
    Diverged = 16,

    /// <summary>The server was removed from the cluster.</summary>
    Removed = 32,

    /// <summary>The server's cluster was formed while an older one with the same members was unreachable.</summary>
    SecondCluster = 64,
}
