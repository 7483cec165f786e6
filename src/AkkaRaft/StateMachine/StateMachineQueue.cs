using Akka.Actor;

namespace AkkaRaft.StateMachine;

/// <summary>
/// Keeps the mailbox of a slow state machine bounded. Messages that wait here only refer to entries that the log holds anyway. One message
/// may exceed the limit.
/// </summary>
internal sealed class StateMachineQueue(IActorRef stateMachine, long maxEntries)
{
    private readonly Queue<object> _waiting = [];
    private LogIndex _given;
    private LogIndex _applied;

    /// <summary>False after a failure, when the actor must receive all entries in order to fail their requests.</summary>
    public bool IsLimited
    {
        get;
        set
        {
            (field, IsRestoring) = (value, IsRestoring && !value);
            GiveMore();
        }
    }
    = true;

    public bool IsRestoring { get; private set; }

    public int Waiting => _waiting.Count;

    public void Tell(object message)
    {
        IsRestoring |= message is RestoreState;
        _waiting.Enqueue(message);
        GiveMore();
    }

    public void Applied(LogIndex upTo)
    {
        _applied = upTo;
        GiveMore();
    }

    private void GiveMore()
    {
        while (_waiting.TryPeek(out var next) && (!IsLimited || next is not ApplyEntries || _given - _applied < maxEntries))
        {
            _waiting.Dequeue();
            _given = next switch
            {
                ApplyEntries apply => apply.Entries[^1].Entry.Index,
                RestoreState restore => restore.Snapshot.LastIncludedIndex,
                _ => _given,
            };
            stateMachine.Tell(next);
        }
    }
}
