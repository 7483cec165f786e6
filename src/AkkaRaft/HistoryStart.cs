namespace AkkaRaft;

/// <summary>The beginning of a history, after a restore or a recovery. All servers see the same value, also in a replay.</summary>
/// <param name="Id">The history's id, as in <see cref="RaftClient.History"/>. It consists of a time and random bits.</param>
public readonly record struct HistoryStart(long Id)
{
    /// <summary>How many of the id's low bits are random. The others are Unix time in milliseconds.</summary>
    internal const int RandomBits = 20;

    /// <summary>
    /// The latest time in an id, which is in the year 2109. A later time would make an id that is too large for journals and messages.
    /// </summary>
    private const long MaxMilliseconds = (long.MaxValue / 2) >> RandomBits;

    private const long NumbersPerMillisecond = 1_000;
    private const long JumpIfClockIsBehind = 1_000_000_000;

    /// <summary>When the restored server started, by its own clock.</summary>
    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(Id >> RandomBits);

    /// <summary>
    /// Returns the value at which a counter should continue: <see cref="Time"/> in microseconds since 1970. This is above every number of
    /// every earlier history, including other restores of the same backup, if the clocks were right and the counter grows by less than a
    /// million per second. If the counter is already higher, the clock is behind, and the result is the counter plus a billion.
    /// </summary>
    /// <param name="last">The last number that the restored state has issued.</param>
    public long ContinueAfter(long last)
    {
        var byTime = Time.ToUnixTimeMilliseconds() * NumbersPerMillisecond;
        return byTime > last ? byTime : last + JumpIfClockIsBehind;
    }

    /// <summary>Creates an id that begins with the time, so that a newer history has a higher id. Any clock gives a valid id.</summary>
    internal static long NewId(DateTimeOffset now, long random)
    {
        var milliseconds = Math.Clamp(now.ToUnixTimeMilliseconds(), 1, MaxMilliseconds);
        return (milliseconds << RandomBits) | (random & ((1 << RandomBits) - 1));
    }
}
