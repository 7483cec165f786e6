using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace AkkaRaft.Node;

/// <summary>
/// A mailbox that drops <see cref="PoisonPill"/> and <see cref="Kill"/>. Any remote sender can send them, and an actor cannot refuse them
/// itself. Local code can still stop the actor through its actor system.
/// </summary>
public sealed class GuardedMailbox : MailboxType, IProducesMessageQueue<GuardedMessageQueue>
{
    /// <summary>Called by Akka.</summary>
    public GuardedMailbox(Akka.Actor.Settings settings, Config config)
        : base(settings, config)
    {
    }

    /// <inheritdoc />
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new GuardedMessageQueue();
}

/// <summary>The unbounded queue of a <see cref="GuardedMailbox"/>. It supports stashing.</summary>
public sealed class GuardedMessageQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    private readonly UnboundedDequeMessageQueue _queue = new();

    /// <inheritdoc />
    public bool HasMessages => _queue.HasMessages;

    /// <inheritdoc />
    public int Count => _queue.Count;

    /// <inheritdoc />
    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (envelope.Message is not (PoisonPill or Kill))
        {
            _queue.Enqueue(receiver, envelope);
        }
    }

    /// <inheritdoc />
    public void EnqueueFirst(Envelope envelope) => _queue.EnqueueFirst(envelope);

    /// <inheritdoc />
    public bool TryDequeue(out Envelope envelope) => _queue.TryDequeue(out envelope);

    /// <inheritdoc />
    public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);
}
