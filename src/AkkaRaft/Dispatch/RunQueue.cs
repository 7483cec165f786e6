using System.Diagnostics.CodeAnalysis;
using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>
/// Work in the order of its arrival, with two exceptions. An urgent actor never waits for a long line, and an <see cref="IdleMessage"/>
/// lets later work pass. Not thread-safe.
/// </summary>
internal sealed class RunQueue
{
    /// <summary>Enough that the urgent actor still finds a batch of messages from the others.</summary>
    public const int MaxBeforeUrgent = 128;

    /// <summary>Enough for a turn of a hundred groups, and about two milliseconds of their work.</summary>
    public const int MaxBeforeIdle = 256;

    private readonly Queue<IRunnable> _ordinary = new();

    /// <summary>The priority is the value of <see cref="_taken"/> at which it is this work's turn, unless nothing else is left.</summary>
    private readonly PriorityQueue<IRunnable, long> _outOfLine = new();
    private long _taken;

    public bool IsEmpty => _ordinary.Count == 0 && _outOfLine.Count == 0;

    public void Enqueue(IRunnable run)
    {
        if (run is Mailbox { MessageQueue: GuardedMessageQueue { IsUrgent: true } })
        {
            _outOfLine.Enqueue(run, _taken + Math.Min(_ordinary.Count, MaxBeforeUrgent));
        }
        else if (run is IdleMessage)
        {
            _outOfLine.Enqueue(run, _taken + MaxBeforeIdle);
        }
        else
        {
            _ordinary.Enqueue(run);
        }
    }

    public bool TryDequeue([NotNullWhen(true)] out IRunnable? run)
    {
        if (_outOfLine.TryPeek(out run, out var turn) && (turn <= _taken || _ordinary.Count == 0))
        {
            _outOfLine.Dequeue();
            return true;
        }

        if (!_ordinary.TryDequeue(out run))
        {
            return false;
        }

        _taken++;
        return true;
    }
}
