using System.Runtime.CompilerServices;

namespace AkkaRaft.Dispatch;

/// <summary>
/// Runs CPU-bound work for callers on one thread, round-robin by their address. In the thread pool, a burst of such work would delay every
/// request and the journal's confirmations. The listener must limit how much it queues. Thread-safe.
/// </summary>
/// <param name="name">The name of the thread, which exists only while there is work.</param>
internal sealed class FairWorker(string name)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Queue<Action>> _workByAddress = [];

    /// <summary>The addresses that have work, in the order of their turns.</summary>
    private readonly Queue<string> _turns = [];
    private Thread? _thread;

    private bool IsCurrent => _thread == Thread.CurrentThread;

    /// <summary>Runs the work in its turn. The turn ends when the work first waits, so a slow caller delays nobody.</summary>
    public async Task RunAsync(string address, Func<Task> work)
    {
        await TurnOf(address);
        try
        {
            await work().ConfigureAwait(false);
        }
        finally
        {
            // What the caller does afterwards must not run on the worker's thread.
            await Task.Yield();
        }
    }

    /// <summary>Work that has waited awaits this, to continue in another turn.</summary>
    public Turn TurnOf(string address) => new(this, address);

    private void Add(string address, Action work)
    {
        using var scope = _gate.EnterScope();
        if (!_workByAddress.TryGetValue(address, out var waiting))
        {
            waiting = [];
            _workByAddress.Add(address, waiting);
            _turns.Enqueue(address);
        }

        waiting.Enqueue(work);
        if (_thread is null)
        {
            _thread = new Thread(Drain) { IsBackground = true, Name = name };
            _thread.UnsafeStart();
        }
    }

    private void Drain()
    {
        while (TakeNext() is { } work)
        {
            work();
        }
    }

    private Action? TakeNext()
    {
        using var scope = _gate.EnterScope();
        if (!_turns.TryDequeue(out var address))
        {
            _thread = null;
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

    /// <summary>An awaitable that continues on the worker's thread. During a turn, it continues at once.</summary>
    internal readonly struct Turn(FairWorker worker, string address) : INotifyCompletion
    {
        public bool IsCompleted => worker.IsCurrent;

        public Turn GetAwaiter() => this;

        public void OnCompleted(Action continuation) => worker.Add(address, continuation);

        public void GetResult()
        {
        }
    }
}
