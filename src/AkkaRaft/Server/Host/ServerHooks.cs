using Akka.Actor;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Remoting;

namespace AkkaRaft.Server.Host;

/// <summary>What the TestKit and the dashboard replace or observe in a server.</summary>
internal sealed record ServerHooks
{
    public static readonly ServerHooks None = new();

    /// <summary>Seeds the election timeouts.</summary>
    public Func<ulong> Seed { get; init; } = () => (ulong)Random.Shared.NextInt64();

    /// <summary>Generates an id that is unique across clusters and histories.</summary>
    public Func<long> NewId { get; init; } = () => Random.Shared.NextInt64(1, SessionLimits.HighestId);

    public IInterceptor? Interceptor { get; init; }

    /// <summary>Sees each event as it is published, on the state machine's thread.</summary>
    public Action<StoredEvent>? OnPublished { get; init; }

    /// <summary>Sees each step of the protocol, before its effects are carried out.</summary>
    public Action<RaftInput, IReadOnlyList<RaftEffect>>? OnStep { get; init; }

    public StatusSources? Status { get; init; }

    public IScheduler SchedulerOf(ActorSystem system) => Interceptor?.Scheduler ?? system.Scheduler;
}
