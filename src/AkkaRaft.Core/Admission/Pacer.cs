namespace AkkaRaft.Core.Admission;

/// <summary>
/// Lets requests pass at the rate at which the state machine can run them. It learns the cost of each type of request. Watching the delay
/// would not be enough: a window that suits quick commands holds minutes of slow ones, and a command cannot be taken out of the log.
/// </summary>
internal sealed class Pacer
{
    /// <summary>How much work may pass at once. It keeps the state machine busy until the next admission.</summary>
    public static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(100);

    /// <summary>Clients choose the names of the types, so their number needs a limit.</summary>
    public const int MaxTypes = 1024;

    /// <summary>The weight of the average against one measurement, as for TCP's round trip (RFC 6298).</summary>
    private const int Smoothing = 8;

    private static readonly TimeSpan UnknownCost = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<int, TimeSpan> _costs = [];

    /// <summary>When the state machine should have run all that has passed.</summary>
    private TimeSpan? _busyUntil;

    public bool HasRoom(TimeSpan now) => _busyUntil is not { } until || until - now < Burst;

    public TimeSpan CostOf(int type) => _costs.GetValueOrDefault(type, UnknownCost);

    public void Reserve(TimeSpan cost, TimeSpan now) => _busyUntil = (_busyUntil > now ? _busyUntil : now) + cost;

    /// <summary>Returns time that a request has not needed.</summary>
    public void Refund(TimeSpan unused)
    {
        if (unused > TimeSpan.Zero)
        {
            _busyUntil -= unused;
        }
    }

    public void Learn(int type, TimeSpan cost)
    {
        if (_costs.TryGetValue(type, out var average))
        {
            _costs[type] = TimeSpan.FromTicks(average.Ticks + ((cost - average).Ticks / Smoothing));
            return;
        }

        if (_costs.Count == MaxTypes)
        {
            _costs.Clear();
        }

        _costs.Add(type, cost);
    }
}
