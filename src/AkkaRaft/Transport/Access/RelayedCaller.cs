using Akka.Actor;
using AkkaRaft.Messages;

namespace AkkaRaft.Transport;

/// <summary>Stands for the client of a <see cref="Relayed"/> request, so that a server can answer it like any actor.</summary>
/// <param name="path">The client's own path, because the server reads a caller's permissions from its address.</param>
/// <param name="name">Describes the client for the log.</param>
/// <param name="provider">This system's provider.</param>
/// <param name="answer">Sends an answer back. Any thread may call it.</param>
internal sealed class RelayedCaller(ActorPath path, string name, IActorRefProvider provider, Action<IRaftWireMessage> answer)
    : MinimalActorRef
{
    public string Name => name;

    public override ActorPath Path => path;

    public override IActorRefProvider Provider => provider;

    /// <summary>Whether no other node could answer a sender. Such a sender is never a member.</summary>
    public static bool IsOnlyReachedHere(IActorRef sender) => sender is RelayedCaller || ClientAddress.IsAssigned(sender.Path.Address);

    protected override void TellInternal(object message, IActorRef sender)
    {
        // A region's own actor rejects a server's request with a reply for an ActorSelection.
        if (message is Answers or StatusAnswer)
        {
            answer((IRaftWireMessage)message);
        }
    }
}
