namespace AkkaRaft.FileSystem;

/// <summary>Tells background work that its server has stopped. Unlike a cancellation source, it needs no disposal.</summary>
internal sealed class StopSignal
{
    private volatile bool _hasStopped;

    public void Stop() => _hasStopped = true;

    public void ThrowIfStopped()
    {
        if (_hasStopped)
        {
            throw new OperationCanceledException("The server has stopped.");
        }
    }
}
