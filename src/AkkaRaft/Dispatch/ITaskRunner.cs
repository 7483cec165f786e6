namespace AkkaRaft.Dispatch;

/// <summary>A scheduler that also runs AkkaRaft's tasks. The TestKit's does, so that its seed decides their order.</summary>
internal interface ITaskRunner
{
    TaskScheduler Tasks { get; }

    /// <summary>Whether the spec has awaited a request without advancing virtual time.</summary>
    bool IsAwaitedInRealTime { get; }
}
