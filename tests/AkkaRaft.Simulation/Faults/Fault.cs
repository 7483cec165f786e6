namespace AkkaRaft.Simulation;

/// <summary>What goes wrong.</summary>
internal enum FaultKind
{
    /// <summary>A process is killed and started again later.</summary>
    Crash,

    /// <summary>A process dies between two effects of some step.</summary>
    CrashBetweenEffects,

    /// <summary>A machine loses power.</summary>
    PowerLoss,

    /// <summary>All machines lose power at once.</summary>
    PowerLossEverywhere,

    /// <summary>A process is suspended, as by SIGSTOP.</summary>
    Pause,

    /// <summary>A clock runs too fast or too slow.</summary>
    ClockDrift,

    /// <summary>A server is cut off from all others.</summary>
    Isolate,

    /// <summary>A server can receive but not send, or send but not receive.</summary>
    OneWay,

    /// <summary>The servers are partitioned into two groups.</summary>
    Partition,

    /// <summary>Some links are cut, in one direction or both.</summary>
    PartialPartition,

    /// <summary>All links drop, duplicate and reorder messages.</summary>
    BadLinks,

    /// <summary>A link is slow.</summary>
    SlowLink,

    /// <summary>A disk is slow.</summary>
    SlowDisk,

    /// <summary>A disk does not answer for a while.</summary>
    DiskStall,

    /// <summary>An fsync fails.</summary>
    FsyncError,

    /// <summary>A disk is full.</summary>
    DiskFull,

    /// <summary>A bit of a journal flips.</summary>
    BitFlip,

    /// <summary>A disk is so low on space that its server accepts no new requests.</summary>
    DiskLow,

    /// <summary>Members are added, removed or promoted.</summary>
    ChangeMembers,

    /// <summary>A follower is removed, wiped and added again, while its replies are delayed.</summary>
    Replace,

    /// <summary>A leadership transfer is requested. Sometimes the former leader does not learn the outcome in time.</summary>
    Transfer,

    /// <summary>A disk is replaced with an empty one.</summary>
    Wipe,

    /// <summary>A server's disk is replaced with a copy of another member's.</summary>
    OtherDisk,

    /// <summary>A disk is rolled back to its state at the start of the fault.</summary>
    OlderDisk,

    /// <summary>A backup from when the fault began is restored, on one member or on two.</summary>
    Restore,

    /// <summary>A snapshot cannot be written.</summary>
    SnapshotFails,

    /// <summary>A live server's connections close. Sometimes its incoming messages are delayed as well.</summary>
    Disconnect,

    /// <summary>Requests and answers of clients get lost.</summary>
    ClientLoss,

    /// <summary>A state machine applies nothing for a while.</summary>
    ApplyHangs,

    /// <summary>A state machine is slow.</summary>
    SlowApply,

    /// <summary>The code gives other results from the next start on: on one server for a while, or on all of them.</summary>
    OtherRule,

    /// <summary>A server that is not a member is added.</summary>
    Grow,

    /// <summary>All founders lose their disks and keep their files. Often they cannot reach the later members for a while.</summary>
    WipeFounders,

    /// <summary>A process stops taking requests, hands over its leadership, ends a little later, and is started again.</summary>
    GracefulShutdown,

    /// <summary>All processes do that at once.</summary>
    GracefulShutdownEverywhere,

    /// <summary>A wall clock steps either way, and later back. Often the process restarts after a step.</summary>
    ClockStep,

    /// <summary>Each sync of every disk takes long, but less than the limit for a stalled journal.</summary>
    SlowDisks,

    /// <summary>One call of a state machine takes long: on one server like a query, or on all like a command.</summary>
    SlowCall,

    /// <summary>All servers stop, a disk is rolled back to its state at the start of the fault, and they start in turn.</summary>
    OlderDiskAtColdStart,

    /// <summary>One machine or all lose power, and the last write that was durable on one disk is damaged.</summary>
    DamagedLastWrite,
}

/// <summary>One fault of a run. Its target is drawn from its own random stream when it begins.</summary>
/// <param name="Number">Its position in the plan, so that a run can be replayed with a subset of the faults.</param>
/// <param name="Kind">What goes wrong.</param>
/// <param name="At">When it begins.</param>
/// <param name="Length">How long it lasts.</param>
/// <param name="Salt">The seed of its stream.</param>
internal sealed record Fault(int Number, FaultKind Kind, long At, long Length, ulong Salt)
{
    /// <summary>Whether it hits only a server that does not lead.</summary>
    public bool SparesLeader { get; init; }
}
