using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Transport;

/// <summary>Lets tests and tools observe, drop, delay or duplicate the messages that a server sends to its peers.</summary>
internal interface IInterceptor
{
    /// <summary>Supplies the server's clock and timers, so that they use the same time source as the injected delays.</summary>
    IScheduler Scheduler { get; }

    /// <summary>Receives a message that the server would otherwise send. It runs in the server's actor, so it must not block.</summary>
    void Intercept(Transmission transmission);
}

internal readonly record struct Transmission(ServerId From, ServerId To, object Message, ICanTell Target, IActorRef Sender)
{
    public void Deliver() => Target.Tell(Message, Sender);
}

/// <summary>The reply to an actor that has asked without a client.</summary>
internal readonly record struct OutgoingReply(ClientRequest Request, object Reply, IActorRef Asker, IActorRef Sender)
{
    public void Deliver() => Asker.Tell(Reply, Sender);
}
