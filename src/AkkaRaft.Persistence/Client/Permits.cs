namespace AkkaRaft.Persistence.Client;

/// <summary>
/// Limits how many calls run at once, in the order of their arrival. <see cref="SemaphoreSlim"/> would resume them on the thread pool,
/// outside of a spec's virtual time. Thread-safe.
/// </summary>
internal sealed class Permits(int count)
{
    private readonly Lock _gate = new();
    private readonly Queue<TaskCompletionSource> _waiting = [];
    private int _free = count;

    public async Task AcquireAsync(CancellationToken cancellation)
    {
        if (TakeOrEnqueue() is { } turn)
        {
            using var registration = cancellation.Register(() => turn.TrySetCanceled(cancellation));
            await turn.Task.ConfigureAwait(false);
        }
    }

    public void Release()
    {
        while (NextOrFree() is { } turn)
        {
            // This fails for a call that was canceled.
            if (turn.TrySetResult())
            {
                return;
            }
        }
    }

    private TaskCompletionSource? TakeOrEnqueue()
    {
        using var scope = _gate.EnterScope();
        if (_free > 0)
        {
            _free--;
            return null;
        }

        var turn = new TaskCompletionSource();
        _waiting.Enqueue(turn);
        return turn;
    }

    private TaskCompletionSource? NextOrFree()
    {
        using var scope = _gate.EnterScope();
        if (_waiting.TryDequeue(out var turn))
        {
            return turn;
        }

        _free++;
        return null;
    }
}
