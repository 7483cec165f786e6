using System.Collections.Immutable;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Replicated;

/// <summary>
/// The replicated timers. Only log entries change the table, so all servers have the same table at the same index. No operation visits all
/// timers, not even a capture.
/// </summary>
internal sealed class TimerTable
{
    // Timers that are due at the same time fire in the order in which they were started.
    private static readonly Comparer<ReplicatedTimer> ByDueTime = Comparer<ReplicatedTimer>.Create(
        (left, right) => left.Due == right.Due ? left.Number.CompareTo(right.Number) : left.Due.CompareTo(right.Due));

    /// <summary>
    /// The longest wait of a timer whose command keeps failing. Such a timer then costs next to nothing, and still notices a fix soon.
    /// </summary>
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(5);

    /// <summary>How long a single timer waits after its first failure.</summary>
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, ReplicatedTimer> _byName = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _failing = new(StringComparer.Ordinal);
    private readonly ImmutableSortedSet<ReplicatedTimer>.Builder _byDueTime;
    private long _lastNumber;

    /// <summary>Creates a table, or restores one from the result of <see cref="Capture"/>.</summary>
    public TimerTable(params IEnumerable<ReplicatedTimer> timers)
    {
        _byDueTime = ImmutableSortedSet.CreateRange(ByDueTime, timers).ToBuilder();
        foreach (var timer in _byDueTime)
        {
            Index(timer);
            _lastNumber = Math.Max(_lastNumber, timer.Number);
        }
    }

    /// <summary>How many timers are pending.</summary>
    public int Count => _byName.Count;

    /// <summary>The timer that is due first, or null.</summary>
    public ReplicatedTimer? First => _byDueTime.Min;

    /// <summary>A hash of all timers; 0 if there are none.</summary>
    public ulong Digest { get; private set; }

    /// <summary>The timers whose commands keep failing, or null if there are none.</summary>
    public FailingTimers? Failing => _failing.Min is { } first ? new FailingTimers(_failing.Count, first) : null;

    /// <summary>Whether a timer is pending.</summary>
    public bool IsActive(string name) => _byName.ContainsKey(name);

    /// <summary>Starts a timer. It replaces a timer of the same name.</summary>
    /// <param name="name">The timer's name.</param>
    /// <param name="command">The command to apply.</param>
    /// <param name="now">The replicated time.</param>
    /// <param name="delay">The time until it is due.</param>
    /// <param name="period">The time between firings; zero for a single timer.</param>
    /// <param name="backoff">See <see cref="ReplicatedTimer.Backoff"/>.</param>
    public void Start(string name, Command command, DateTime now, TimeSpan delay, TimeSpan period, TimeSpan backoff = default)
    {
        Cancel(name);
        _lastNumber++;
        var timer = new ReplicatedTimer(name, command, Add(now, delay), period, _lastNumber) { Backoff = backoff };
        _byDueTime.Add(timer);
        Index(timer);
    }

    /// <summary>Removes a timer, if it is pending.</summary>
    public void Cancel(string name)
    {
        if (_byName.Remove(name, out var timer))
        {
            _names.Remove(name);
            _failing.Remove(name);
            _byDueTime.Remove(timer);
            Digest -= timer.Hash;
        }
    }

    /// <summary>Removes the timers whose names begin with a prefix.</summary>
    public void CancelAll(string prefix)
    {
        if (_names.Max is not { } last || string.CompareOrdinal(prefix, last) > 0)
        {
            return;
        }

        var found = _names.GetViewBetween(prefix, last).TakeWhile(name => name.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        found.ForEach(Cancel);
    }

    /// <summary>Returns the timer that a <see cref="FireTimer"/> entry fires, or null if none is due.</summary>
    public ReplicatedTimer? FirstDue(DateTime now) => First is { } first && first.Due <= now ? first : null;

    /// <summary>Counts the timers that are due, up to a limit.</summary>
    public int CountDue(DateTime now, int limit) =>
        FirstDue(now) is null ? 0 : _byDueTime.TakeWhile(timer => timer.Due <= now).Take(limit).Count();

    /// <summary>Removes a timer that has fired, or starts its next period. Periods that were missed are not made up for.</summary>
    public void OnFired(ReplicatedTimer timer, DateTime now)
    {
        if (timer.Period == TimeSpan.Zero)
        {
            Cancel(timer.Name);
            return;
        }

        StartNextPeriod(timer, now, backoff: TimeSpan.Zero);
    }

    /// <summary>Starts a timer again whose command has failed. It waits twice as long as the last time.</summary>
    /// <param name="timer">The timer.</param>
    /// <param name="now">The replicated time.</param>
    /// <param name="retriesSingle">If false, a single timer is removed instead.</param>
    public void OnFailed(ReplicatedTimer timer, DateTime now, bool retriesSingle)
    {
        if (timer.Period == TimeSpan.Zero && !retriesSingle)
        {
            Cancel(timer.Name);
            return;
        }

        if (timer.Period >= MaxBackoff)
        {
            StartNextPeriod(timer, now, backoff: MaxBackoff);
            return;
        }

        var lastDelay = timer.Backoff > timer.Period ? timer.Backoff : timer.Period;
        var backoff = lastDelay == TimeSpan.Zero ? FirstBackoff : ExponentialBackoff.Double(lastDelay, MaxBackoff);
        Start(timer.Name, timer.Command, now, backoff, timer.Period, backoff);
    }

    /// <summary>Returns an immutable view of the timers, in the order in which they are due.</summary>
    public IReadOnlyCollection<ReplicatedTimer> Capture() => _byDueTime.ToImmutable();

    /// <summary>Adds a delay to a time without overflow. A time beyond the year 9999 means never.</summary>
    internal static DateTime Add(DateTime time, TimeSpan delay) =>
        delay < DateTime.MaxValue - time ? time + delay : DateTime.SpecifyKind(DateTime.MaxValue, DateTimeKind.Utc);

    /// <summary>Whether the command has failed twice in a row, or once with the next try far away.</summary>
    private static bool KeepsFailing(ReplicatedTimer timer) =>
        timer.Backoff >= MaxBackoff || (timer.Period == TimeSpan.Zero ? timer.Backoff > FirstBackoff : timer.Backoff / 2 > timer.Period);

    private void StartNextPeriod(ReplicatedTimer timer, DateTime now, TimeSpan backoff)
    {
        // Count from the due time, so that the small delay of each firing does not add up.
        var hasMissedPeriod = Add(timer.Due, timer.Period) <= now;
        Start(timer.Name, timer.Command, hasMissedPeriod ? now : timer.Due, timer.Period, timer.Period, backoff);
    }

    private void Index(ReplicatedTimer timer)
    {
        _byName.Add(timer.Name, timer);
        _names.Add(timer.Name);
        if (KeepsFailing(timer))
        {
            _failing.Add(timer.Name);
        }

        Digest += timer.Hash;
    }
}

/// <summary>The number of timers whose commands keep failing, and the first of their names.</summary>
internal readonly record struct FailingTimers(int Count, string First);

/// <summary>A pending timer.</summary>
/// <param name="Name">Its name, which is unique in the table.</param>
/// <param name="Command">The command to apply.</param>
/// <param name="Due">When it fires next, in UTC.</param>
/// <param name="Period">The time between firings; zero for a single timer.</param>
/// <param name="Number">Orders timers that are due at the same time. Only the order is the same on all servers.</param>
internal sealed record ReplicatedTimer(string Name, Command Command, DateTime Due, TimeSpan Period, long Number)
{
    /// <summary>The least time that the timer waits because its command has failed; zero if the last command has not.</summary>
    public TimeSpan Backoff { get; init; }

    internal ulong Hash => StableHash.Empty.Add(Name).Add(Command).Add(Due.Ticks).Add(Period.Ticks).Value;
}
