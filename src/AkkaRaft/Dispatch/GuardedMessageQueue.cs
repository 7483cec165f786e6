using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using AkkaRaft.Messages;

namespace AkkaRaft.Dispatch;

/// <summary>
/// The unbounded queue of a <see cref="GuardedMailbox"/>. It supports stashing, counts the client messages in it, and remembers which
/// messages an event handler has sent.
/// </summary>
internal sealed class GuardedMessageQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    private readonly UnboundedDequeMessageQueue _queue = new();
    private int _requests;
    private bool _isLastFromHandler;

    public bool HasMessages => _queue.HasMessages;

    public int Count => _queue.Count;

    /// <summary>Whether <see cref="SharedThreadsDispatcher"/> lets the actor pass a long line of others.</summary>
    public bool IsUrgent { get; private set; }

    public static void MakeUrgent(IActorContext actor) => ((GuardedMessageQueue)((ActorCell)actor).Mailbox!.MessageQueue).IsUrgent = true;

    public static bool HasRequests(IActorContext actor) =>
        ((ActorCell)actor).Mailbox?.MessageQueue is GuardedMessageQueue queue && Volatile.Read(ref queue._requests) > 0;

    /// <summary>Whether the actor's current message was sent in a <see cref="HandlerScope"/>. A stashed message loses that mark.</summary>
    public static bool IsFromHandler(IActorContext actor) =>
        ((ActorCell)actor).Mailbox?.MessageQueue is GuardedMessageQueue { _isLastFromHandler: true };

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (envelope.Message is not (PoisonPill or Kill))
        {
            Track(envelope, 1);

            // This is the last code that runs in the sender's flow.
            _queue.Enqueue(receiver, HandlerScope.IsActive ? new Envelope(new FromHandler(envelope.Message), envelope.Sender) : envelope);
        }
    }

    public void EnqueueFirst(Envelope envelope)
    {
        Track(envelope, 1);
        _queue.EnqueueFirst(envelope);
    }

    public bool TryDequeue(out Envelope envelope)
    {
        var found = _queue.TryDequeue(out envelope);
        _isLastFromHandler = envelope.Message is FromHandler;
        if (envelope.Message is FromHandler marked)
        {
            envelope = new Envelope(marked.Message, envelope.Sender);
        }

        Track(envelope, -1);
        return found;
    }

    void IMessageQueue.CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope))
        {
            deadletters.Enqueue(owner, envelope);
        }
    }

    private void Track(Envelope envelope, int change)
    {
        if (envelope.Message is ClientMessage)
        {
            Interlocked.Add(ref _requests, change);
        }
    }

    private sealed record FromHandler(object Message);
}
