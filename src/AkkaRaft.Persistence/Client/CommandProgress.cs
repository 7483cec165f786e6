namespace AkkaRaft.Persistence.Client;

/// <summary>Measures how long this node's commands have waited without any of them being committed. Thread-safe.</summary>
internal sealed class CommandProgress(TimeProvider clock)
{
    private readonly Lock _gate = new();
    private int _open;
    private long _progressAt;

    /// <summary>The time since the last commit, or since the end of the last idle period. Zero while no command is open.</summary>
    public TimeSpan Stall
    {
        get
        {
            using var scope = _gate.EnterScope();
            return _open == 0 ? TimeSpan.Zero : clock.GetElapsedTime(_progressAt);
        }
    }

    public void OnSent()
    {
        using var scope = _gate.EnterScope();
        if (_open == 0)
        {
            _progressAt = clock.GetTimestamp();
        }

        _open++;
    }

    public void OnCommitted()
    {
        using var scope = _gate.EnterScope();
        _progressAt = clock.GetTimestamp();
    }

    /// <summary>Call this once for each command, whatever its outcome.</summary>
    public void OnEnded()
    {
        using var scope = _gate.EnterScope();
        _open--;
    }
}
