using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Server;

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
        IsRestoring |= message is RestoreSnapshot or RebuildState;
        _waiting.Enqueue(message);
        SendWaiting();
    }

    /// <summary>
    /// Records the state machine's progress, and sends the messages that now fit. While the state machine has failed, there is no limit: it
    /// must get the decision, or all requests in order to fail them.
    /// </summary>
    public void Update(LogIndex applied, bool hasFailed)
    {
        _applied = applied;
        _hasFailed = hasFailed;
        SendWaiting();
    }

    public void OnReplaced() => IsRestoring = false;

    private void SendWaiting()
    {
        while (_waiting.TryPeek(out var next) && (_hasFailed || next is not EntryBatch || LastSent - _applied < maxEntries))
        {
            _waiting.Dequeue();
            LastSent = next switch
            {
                EntryBatch batch => batch.Entries[^1].Index,
                RestoreSnapshot restore => restore.Snapshot.LastIncludedIndex,
                _ => LastSent,
            };
            stateMachine.Tell(next);
        }
    }
}
