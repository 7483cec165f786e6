using System.Runtime.InteropServices;
using AkkaRaft.Settings;

namespace AkkaRaft.KeyValue;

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
    public const double DefaultMaxClockDrift = 0.1;

    /// <summary>The longest wait between checks of the clock. Timers stop while the machine is suspended, but the clock does not.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    /// <summary>The resolution of timers.</summary>
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(1);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private ITimer? _timer;
    private volatile bool _ended;
    private long _renewedAt = sentAt;

    /// <summary>The send time of the last attempt, and the delay until the next one; null during an attempt.</summary>
    private (long SentAt, TimeSpan Pause)? _attempt = (sentAt, interval);

    private Exception? _failure;

    public bool HasEnded => _ended;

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

    /// <summary>Returns true if the lease is no longer held.</summary>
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
            isDue = _attempt is { } last && clock.GetElapsedTime(last.SentAt) >= last.Pause;
            _attempt = isDue ? null : _attempt;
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
            }

            _attempt = _failure is null ? (attemptedAt, interval) : (clock.GetTimestamp(), interval / 10);
            SetTimer();
        }
    }

    private void SetTimer()
    {
        var untilRenewal = _attempt is { } last ? last.Pause - clock.GetElapsedTime(last.SentAt) : MaxWait;
        var wait = new[] { MaxWait, Left, untilRenewal }.Min();
        _timer?.Change(wait > MinWait ? wait : MinWait, Timeout.InfiniteTimeSpan);
    }
}

/// <summary>A monotonic clock that includes time in suspend. On Linux, .NET's own clock does not.</summary>
internal sealed class LeaseClock : TimeProvider
{
    /// <summary>The number of CLOCK_BOOTTIME on Linux.</summary>
    private const int BootTime = 7;

    private const long NanosecondsPerSecond = 1_000_000_000;
    private static readonly bool HasBootTime = OperatingSystem.IsLinux() && GetTime(BootTime, out _) == 0;

    public static readonly LeaseClock Instance = new();

    public override long TimestampFrequency => HasBootTime ? NanosecondsPerSecond : base.TimestampFrequency;

    public override long GetTimestamp() =>
        HasBootTime && GetTime(BootTime, out var time) == 0
            ? (time.Seconds * NanosecondsPerSecond) + time.Nanoseconds
            : base.GetTimestamp();

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
