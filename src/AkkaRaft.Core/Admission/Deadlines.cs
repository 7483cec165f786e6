namespace AkkaRaft.Core.Admission;

/// <summary>Divides a request's timeout between its client's queue and its server's. All times are monotonic.</summary>
internal static class Deadlines
{
    /// <summary>The time that is left for the network, and for a wrong estimate. A late command would be indeterminate.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(400);

    /// <summary>Returns a deadline that leaves a tenth of the timeout for the wait at the server.</summary>
    public static TimeSpan InClient(TimeSpan now, TimeSpan timeout) => now + (timeout * 0.9);

    /// <summary>Returns the deadline of a request whose client still waits for <paramref name="timeLeft"/>.</summary>
    public static TimeSpan AtServer(TimeSpan now, TimeSpan timeLeft) => now + (timeLeft > 2 * Margin ? timeLeft - Margin : timeLeft / 2);
}
