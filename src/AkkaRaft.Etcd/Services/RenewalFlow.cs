using AkkaRaft.KeyValue.Client;

namespace AkkaRaft.Etcd.Services;

/// <summary>
/// Chooses the flow of a connection's renewals. Quiet connections have one flow together, so that they can share commands. A connection
/// that fills commands by itself has its own, so that its flood cannot delay the others until their leases expire. Thread-safe.
/// </summary>
internal sealed class RenewalFlow
{
    public const int OfQuietConnections = 0;

    private const int SpanMilliseconds = 1000;

    private readonly Lock _gate = new();
    private long _spanEnd;
    private int _renewals;

    /// <summary>Counts a renewal, and returns its flow.</summary>
    /// <param name="now">Monotonic time in milliseconds.</param>
    public int NextFlow(long now)
    {
        using var scope = _gate.EnterScope();
        if (now >= _spanEnd)
        {
            _spanEnd = now + SpanMilliseconds;
            _renewals = 0;
        }

        _renewals++;
        return _renewals <= SharedRenewals.MaxLeases ? OfQuietConnections : GetHashCode();
    }
}
