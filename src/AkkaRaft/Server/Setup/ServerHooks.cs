using System.Security.Cryptography;
using Akka.Actor;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Replicated;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>What the TestKit and the dashboard replace or observe in a server.</summary>
internal sealed record ServerHooks
{
    public static readonly ServerHooks None = new();

    /// <summary>Seeds the election timeouts.</summary>
    public Func<ulong> Seed { get; init; } = () => (ulong)Random.Shared.NextInt64();

    /// <summary>Generates an id that is unique across clusters and histories. A session's id must also be impossible to guess.</summary>
    public Func<long> NewId { get; init; } = RandomId;

    public IInterceptor? Interceptor { get; init; }

    public IStateMachineObserver? Observer { get; init; }

    /// <summary>Receives the reply to a <see cref="Raft.Request"/>, which is then not sent.</summary>
    public Action<OutgoingReply>? InterceptReply { get; init; }

    /// <summary>Sees each step of the protocol, before its effects are carried out.</summary>
    public Action<RaftInput, IReadOnlyList<RaftEffect>>? OnStep { get; init; }

    /// <summary>Whether <see cref="OnStep"/> sees the effects of the protocol's <see cref="Narrator"/> at any log level.</summary>
    public bool WantsExplanations { get; init; }

    public StatusSources? Status { get; init; }

    public IScheduler SchedulerOf(ActorSystem system) => Interceptor?.Scheduler ?? system.Scheduler;

    private static long RandomId()
    {
        var bits = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        return 1 + (long)(bits % (SessionLimits.HighestId - 1));
    }
}
