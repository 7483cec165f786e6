using Akka.Actor;
using AkkaRaft.Core;

namespace AkkaRaft.Server.StateMachine;

/// <summary>
/// Bounds the mailbox of a slow state machine by holding messages back. Held messages use little memory, because they only refer to entries
/// in the log. The mailbox may exceed the limit by one message.
/// </summary>
internal sealed class StateMachineQueue(IActorRef stateMachine, long maxEntries)
{
    private readonly Queue<object> _waiting = [];
    private LogIndex _applied;
    private bool _hasFailed;

    public bool IsRestoring { get; private set; }

    /// <summary>The last entry in the mailbox of the state machine.</summary>
    public LogIndex LastSent { get; private set; }

    public int Waiting => _waiting.Count;

    public void Tell(object message)
    {
        IsRestoring |= message is RestoreState;
        _waiting.Enqueue(message);
        SendWaiting();
    }

    public void Applied(LogIndex upTo)
    {
        _applied = upTo;
        SendWaiting();
    }

    /// <summary>Lifts the limit, because the actor must receive all entries in order to fail their requests.</summary>
    public void OnFailed()
    {
        _hasFailed = true;
        SendWaiting();
    }

    public void OnContinued() => _hasFailed = false;

    public void OnReplaced()
    {
        _hasFailed = false;
        IsRestoring = false;
    }

    private void SendWaiting()
    {
        while (_waiting.TryPeek(out var next) && (_hasFailed || next is not ApplyEntries || LastSent - _applied < maxEntries))
        {
            _waiting.Dequeue();
            LastSent = next switch
            {
                ApplyEntries apply => apply.Entries[^1].Index,
                RestoreState restore => restore.Snapshot.LastIncludedIndex,
                _ => LastSent,
            };
            stateMachine.Tell(next);
        }
    }
}
