using System.Collections.Concurrent;
using AkkaRaft.Rules;

namespace AkkaRaft.TestKit;

/// <summary>The commands applied since the server last started, and a gate that can block the next one.</summary>
internal sealed class StateMachineRecord
{
    private readonly ConcurrentQueue<AppliedCommand> _applied = new();
    private TaskCompletionSource? _hold;
    private volatile bool _isStopped;

    public Func<IStateMachine>? Code { get; set; }

    /// <summary>
    /// Stands for the fingerprint of <see cref="Code"/>. A test's versions are all in one assembly, and would have the same.
    /// </summary>
    public long Build { get; set; } = 1;

    public ConcurrentQueue<DeterminismCheck> Checks { get; } = [];

    /// <summary>The first state that would not have come back from a snapshot as it was. It is kept across restarts.</summary>
    public string? StateProblem { get; set; }

    /// <summary>The server's timers and events. Read it only while the server is idle.</summary>
    public StateMachineContext? Context { get; set; }

    public bool IsHeld => Volatile.Read(ref _hold) is not null;

    public IReadOnlyList<AppliedCommand> Applied => _applied.ToArray();

    public int AppliedCount => _applied.Count;

    public void Hold() => Interlocked.CompareExchange(ref _hold, new TaskCompletionSource(), null);

    public void Release() => Interlocked.Exchange(ref _hold, null)?.SetResult();

    public void OnStarted()
    {
        _applied.Clear();
        _isStopped = false;
    }

    public void OnStopped()
    {
        _isStopped = true;
        Release();
    }

    public void Add(AppliedCommand command)
    {
        Volatile.Read(ref _hold)?.Task.Wait();
        if (_isStopped)
        {
            throw new OperationCanceledException("The server has crashed.");
        }

        _applied.Enqueue(command);
    }
}
