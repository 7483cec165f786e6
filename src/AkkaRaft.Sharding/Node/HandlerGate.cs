using AkkaRaft.Sharding.Decisions;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Node;

/// <summary>Holds back a node's event handlers while a backup wants that. Only <see cref="WaitAsync"/> is for other threads.</summary>
internal sealed class HandlerGate
{
    private readonly HandlerPauses _pauses = new();
    private volatile TaskCompletionSource? _opened;

    public Task WaitAsync(CancellationToken cancellation) => _opened?.Task.WaitAsync(cancellation) ?? Task.CompletedTask;

    /// <summary>Returns whether the handlers have been paused since the request's backup began.</summary>
    public bool OnRequest(Proto.ReportRequest request, TimeSpan now)
    {
        var isPaused = false;
        switch (request.Pause)
        {
            case Proto.PauseStep.Begin:
                isPaused = _pauses.Begin(request.Backup, now);
                break;
            case Proto.PauseStep.Extend:
                isPaused = _pauses.Extend(request.Backup, now);
                break;
            case Proto.PauseStep.End:
                _pauses.End(request.Backup);
                break;
        }

        Update();
        return isPaused;
    }

    public void OnTick(TimeSpan now)
    {
        _pauses.OnTick(now);
        Update();
    }

    private void Update()
    {
        if (_pauses.IsPaused)
        {
            // The user's code must not continue on the thread of the groups.
            _opened ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        else if (_opened is { } opened)
        {
            _opened = null;
            opened.SetResult();
        }
    }
}
