using System.Threading.Channels;
using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Queues calls outside the mailbox, so that the actor can fail them when it stops instead of losing them.</summary>
internal sealed class CallQueue : INoSerializationVerificationNeeded
{
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();
    private bool _isAnnounced;

    /// <summary>The last id that the actor used before it restarted. Answers to those calls still reach it, so no id may repeat.</summary>
    public long LastId { get; set; }

    /// <summary>Queues a call and wakes the actor. Calls that arrive before the actor runs share one wake-up and one batch.</summary>
    public bool TryAdd(Call call, IActorRef actor)
    {
        var isOpen = _calls.Writer.TryWrite(call);
        if (isOpen && !Interlocked.Exchange(ref _isAnnounced, true))
        {
            actor.Tell(this, ActorRefs.NoSender);
        }

        return isOpen;
    }

    /// <summary>Suppresses wake-up messages until the next <see cref="MoveTo"/>. Returns false if one is already pending.</summary>
    public bool TryGather() => !Interlocked.Exchange(ref _isAnnounced, true);

    public void MoveTo(Action<Call> add)
    {
        Interlocked.Exchange(ref _isAnnounced, false);
        for (var left = _calls.Reader.Count; left > 0 && _calls.Reader.TryRead(out var call); left--)
        {
            add(call);
        }
    }

    public void Close() => _calls.Writer.TryComplete();
}
