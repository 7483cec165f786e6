namespace AkkaRaft.Soak;

/// <summary>Work that runs until it is disposed of. If it throws, the run fails.</summary>
internal sealed class Background : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;

    public Background(RunLog log, Func<CancellationToken, Task> work) => _work = GuardAsync(log, work, _stop.Token);

    /// <summary>Tells the work to stop, and waits for it. It may be called again.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_stop.IsCancellationRequested)
        {
            await _stop.CancelAsync();
            await _work;
            _stop.Dispose();
        }
    }

    private static async Task GuardAsync(RunLog log, Func<CancellationToken, Task> work, CancellationToken stop)
    {
        try
        {
            await Task.Run(() => work(stop), CancellationToken.None);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // That is how it stops.
        }
        catch (Exception failure)
        {
            log.Fail(failure);
        }
    }
}
