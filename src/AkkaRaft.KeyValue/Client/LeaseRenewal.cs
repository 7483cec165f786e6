using AkkaRaft.Settings;

namespace AkkaRaft.KeyValue.Client;

/// <summary>
/// Keeps a lease alive. Calls <c>lost</c> if the lease ends or <c>timeToLive</c> runs out, counting from when the last successful
/// renewal was sent. <c>renew</c> returns false if the lease is gone, and throws if the outcome is unknown.
/// </summary>
#pragma warning disable CA1001 // A CancellationTokenSource without a timer has nothing to dispose of.
internal sealed class LeaseRenewal(
    TimeSpan timeToLive,
    TimeSpan interval,
    long sentAt,
    Func<CancellationToken, Task<bool>> renew,
    Action<string, Exception?> lost,
    TimeProvider clock)
#pragma warning restore CA1001
{
    /// <summary>The share of the time to live that the holder gives up early, in case its clock is slower than the leader's.</summary>
    public const double DefaultMaxClockDrift = 0.1;

    /// <summary>How many times a failed renewal is retried within the usual interval.</summary>
    private const int RetriesPerInterval = 10;

    /// <summary>The longest wait between checks of the clock. Timers stop while the machine is suspended, but the clock does not.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    /// <summary>The resolution of timers.</summary>
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(1);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private ITimer? _timer;
    private volatile bool _ended;
    private long _renewedAt = sentAt;

    /// <summary>The pause before the next attempt; null during an attempt.</summary>
    private Pause? _pause = new(sentAt, interval);

    private Exception? _failure;

    public bool HasEnded => _ended;

    public CancellationToken Ended => _stop.Token;

    public bool IsHeld => !_ended && Left > TimeSpan.Zero;

    private TimeSpan Left => timeToLive - clock.GetElapsedTime(Interlocked.Read(ref _renewedAt));

    public void Begin()
    {
        lock (_lock)
        {
            _timer = clock.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            SetTimer();
        }
    }

    /// <summary>Stops renewing without reporting a loss. Returns whether the lease was still held.</summary>
    public bool End()
    {
        var wasHeld = IsHeld;
        return TryEnd() && wasHeld;
    }

    public void Lose(string why, Exception? cause = null)
    {
        if (TryEnd())
        {
            lost(why, cause);
        }
    }

    /// <summary>Reports the loss if the time to live has run out. Returns true if the lease is no longer held.</summary>
    public bool LoseIfOverdue()
    {
        if (IsHeld)
        {
            return false;
        }

        Lose($"no renewal has succeeded for {SettingsReader.ToText(timeToLive)}", _failure);
        return true;
    }

    private bool TryEnd()
    {
        lock (_lock)
        {
            if (_ended)
            {
                return false;
            }

            _ended = true;
            _timer?.Dispose();
            _timer = null;
        }

        // Cancel any renewal in flight, because it would extend the lease and delay the next holder.
        _stop.Cancel();
        return true;
    }

    private void OnTimer()
    {
        if (LoseIfOverdue())
        {
            return;
        }

        bool isDue;
        lock (_lock)
        {
            isDue = _pause is { } pause && LeftOf(pause) <= TimeSpan.Zero;
            if (isDue)
            {
                _pause = null;
            }

            SetTimer();
        }

        if (isDue)
        {
            _ = RenewAsync();
        }
    }

    private async Task RenewAsync()
    {
        var attemptedAt = clock.GetTimestamp();
        try
        {
            if (!await renew(_stop.Token).ConfigureAwait(false))
            {
                Lose("the cluster has ended it, or has given it to another incarnation of the owner");
                return;
            }

            _failure = null;
        }
        catch (Exception failure)
        {
            // Retry until the deadline, then report the last failure.
            _failure = failure;
        }

        if (LoseIfOverdue())
        {
            return;
        }

        lock (_lock)
        {
            if (_failure is null)
            {
                Interlocked.Exchange(ref _renewedAt, attemptedAt);
                _pause = new Pause(attemptedAt, interval);
            }
            else
            {
                _pause = new Pause(clock.GetTimestamp(), interval / RetriesPerInterval);
            }

            SetTimer();
        }
    }

    private void SetTimer()
    {
        var untilRenewal = _pause is { } pause ? LeftOf(pause) : MaxWait;
        var wait = new[] { MaxWait, Left, untilRenewal }.Min();
        _timer?.Change(wait > MinWait ? wait : MinWait, Timeout.InfiniteTimeSpan);
    }

    private TimeSpan LeftOf(Pause pause) => pause.Length - clock.GetElapsedTime(pause.Since);

    private readonly record struct Pause(long Since, TimeSpan Length);
}
