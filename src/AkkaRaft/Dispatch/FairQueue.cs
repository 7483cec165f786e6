namespace AkkaRaft.Dispatch;

/// <summary>
/// Runs CPU-bound work for callers on one thread, round-robin by their address. In the thread pool, a burst of such work would delay every
/// request and the journal's confirmations. The listener's limits on connections and calls bound this queue. Thread-safe.
/// </summary>
/// <param name="name">The name of the thread, which exists only while there is work.</param>
internal sealed class FairQueue(string name)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Queue<Task>> _workByAddress = [];

    /// <summary>The addresses that have work, in the order of their turns.</summary>
    private readonly Queue<string> _turns = [];
    private bool _hasThread;

    /// <summary>Runs the work in its turn. The turn ends when the work first waits, so a slow caller delays nobody.</summary>
    public Task RunAsync(string address, Func<Task> work)
    {
        // What the caller does afterwards must not run on the queue's thread.
        var turn = new Task<Task>(work, TaskCreationOptions.RunContinuationsAsynchronously);
        using var scope = _gate.EnterScope();
        if (!_hasThread)
        {
            new Thread(Drain) { IsBackground = true, Name = name }.UnsafeStart();
            _hasThread = true;
        }

        if (!_workByAddress.TryGetValue(address, out var waiting))
        {
            waiting = [];
            _workByAddress.Add(address, waiting);
            _turns.Enqueue(address);
        }

        waiting.Enqueue(turn);
        return turn.Unwrap();
    }

    private void Drain()
    {
        while (TakeNext() is { } turn)
        {
            turn.RunSynchronously(TaskScheduler.Default);
        }
    }

    private Task? TakeNext()
    {
        using var scope = _gate.EnterScope();
        if (!_turns.TryDequeue(out var address))
        {
            _hasThread = false;
            return null;
        }

        var waiting = _workByAddress[address];
        if (waiting.Count > 1)
        {
            _turns.Enqueue(address);
        }
        else
        {
            _workByAddress.Remove(address);
        }

        return waiting.Dequeue();
    }
}
