namespace AkkaRaft.StateMachines;

/// <summary>
/// Tells code that reads the state directly, such as the etcd API, whether its server serves. Such reads bypass the server's actor, which
/// would refuse them. It outlives restarts of the server. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // The sources have no timers or wait handles, and callers may hold their tokens for any time.
internal sealed class ServerAvailability
#pragma warning restore CA1001
{
    private readonly Lock _gate = new();
    private volatile CancellationTokenSource _serving = new();
    private volatile string? _refusal;

    /// <summary>Why clients must go to another server; null while this one serves.</summary>
    public string? Refusal => _refusal;

    /// <summary>A token that is canceled once the server stops serving. It is already canceled if the server does not serve now.</summary>
    public CancellationToken Ended => _serving.Token;

    public void Refuse(string why)
    {
        lock (_gate)
        {
            _refusal = why;

            // The callbacks end streams, and must not run on the server's thread.
            _ = _serving.CancelAsync();
        }
    }

    public void Resume()
    {
        lock (_gate)
        {
            if (_refusal is not null)
            {
                _serving = new CancellationTokenSource();
                _refusal = null;
            }
        }
    }
}
