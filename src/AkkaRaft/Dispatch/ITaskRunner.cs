namespace AkkaRaft.Dispatch;

/// <summary>A scheduler that also runs AkkaRaft's tasks. The TestKit's does, so that its seed decides their order.</summary>
internal interface ITaskRunner
{
    TaskScheduler Tasks { get; }

    /// <summary>The scheduler's own time.</summary>
    TimeProvider Clock { get; }

    /// <summary>Whether the spec has awaited a request without advancing virtual time.</summary>
    bool IsAwaitedInRealTime { get; }

    /// <summary>Draws a positive number that follows from the seed.</summary>
    long NewId();
}
