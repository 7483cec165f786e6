using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using AkkaRaft.Messages;

namespace AkkaRaft.Dispatch;

/// <summary>The unbounded queue of a <see cref="GuardedMailbox"/>. It supports stashing, and counts the client messages in it.</summary>
internal sealed class GuardedMessageQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    private readonly UnboundedDequeMessageQueue _queue = new();
    private int _requests;

    public bool HasMessages => _queue.HasMessages;

    public int Count => _queue.Count;

    /// <summary>Whether <see cref="SharedThreadsDispatcher"/> lets the actor pass a long line of others.</summary>
    public bool IsUrgent { get; private set; }

    public static void MakeUrgent(IActorContext actor) => ((GuardedMessageQueue)((ActorCell)actor).Mailbox!.MessageQueue).IsUrgent = true;

    public static bool HasRequests(IActorContext actor) =>
        ((ActorCell)actor).Mailbox?.MessageQueue is GuardedMessageQueue queue && Volatile.Read(ref queue._requests) > 0;

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (envelope.Message is not (PoisonPill or Kill))
        {
            Track(envelope, 1);
            _queue.Enqueue(receiver, envelope);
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
        Track(envelope, -1);
        return found;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);

    private void Track(Envelope envelope, int change)
    {
        if (envelope.Message is ClientMessage)
        {
            Interlocked.Add(ref _requests, change);
        }
    }
}
