namespace AkkaRaft.Settings;

/// <summary>Limits timer delays, because .NET timers throw for a delay of more than about 49 days.</summary>
internal static class TimerLimit
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(49);

    /// <summary>Caps the delay. To wait longer, check the clock when the timer fires and restart it.</summary>
    public static TimeSpan ForTimer(this TimeSpan time) => time < Longest ? time : Longest;
}
