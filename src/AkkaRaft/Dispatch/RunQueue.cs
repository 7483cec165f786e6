using System.Diagnostics.CodeAnalysis;
using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>Work in the order of its arrival, except that an urgent actor never waits for a long line. Not thread-safe.</summary>
internal sealed class RunQueue
{
    /// <summary>
    /// The most pieces of work that an urgent actor waits for. With this many, it still finds a batch of messages from the others.
    /// </summary>
    public const int MaxBeforeUrgent = 128;

    private readonly Queue<IRunnable> _ordinary = new();

    /// <summary>The urgent actors. The priority of each is the value of <see cref="_taken"/> at which it is that actor's turn.</summary>
    private readonly PriorityQueue<IRunnable, long> _urgent = new();
    private long _taken;

    public bool IsEmpty => _ordinary.Count == 0 && _urgent.Count == 0;

    public void Enqueue(IRunnable run)
    {
        if (run is Mailbox { MessageQueue: GuardedMessageQueue { IsUrgent: true } })
        {
            _urgent.Enqueue(run, _taken + Math.Min(_ordinary.Count, MaxBeforeUrgent));
        }
        else
        {
            _ordinary.Enqueue(run);
        }
    }

    public bool TryDequeue([NotNullWhen(true)] out IRunnable? run)
    {
        if (_urgent.TryPeek(out run, out var turn) && turn <= _taken)
        {
            _urgent.Dequeue();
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
