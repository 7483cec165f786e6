using Akka.Actor;

namespace AkkaRaft.Peers;

/// <summary>Lets tests and tools observe, drop, delay or duplicate the messages that a server sends to its peers.</summary>
internal interface IInterceptor
{
    /// <summary>Supplies the server's clock and timers, so that they use the same time source as the injected delays.</summary>
    IScheduler Scheduler { get; }

    /// <summary>Called instead of sending. It runs in the server's actor, so it must not block.</summary>
    void Intercept(Transmission transmission);
}

internal readonly record struct Transmission(ServerId From, ServerId To, object Message, ICanTell Target, IActorRef Sender)
{
    public void Deliver() => Target.Tell(Message, Sender);
}

/// <summary>Runs a function on the core between two inputs, and replies with its result.</summary>
internal sealed record ReadCore(Func<RaftServer, object> Read) : INoSerializationVerificationNeeded;
