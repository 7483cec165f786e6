using System.Runtime.InteropServices;
using Akka.Actor;
using AkkaRaft.Dispatch;

namespace AkkaRaft.KeyValue.Client;

/// <summary>A monotonic clock that includes time in suspend. On Linux and macOS, .NET's own clock does not.</summary>
internal sealed class LeaseClock : TimeProvider
{
    /// <summary>The number of CLOCK_BOOTTIME on Linux.</summary>
    private const int BootTime = 7;

    /// <summary>The number of CLOCK_MONOTONIC_RAW on macOS. It counts sleep there, but not on Linux.</summary>
    private const int MonotonicRaw = 4;

    private const long NanosecondsPerSecond = 1_000_000_000;
    private static readonly int? SystemClock = FindSystemClock();
    private static readonly LeaseClock Instance = new();

    public override long TimestampFrequency => SystemClock is not null ? NanosecondsPerSecond : base.TimestampFrequency;

    /// <summary>Returns the clock for the leases of an actor system.</summary>
    /// <remarks>In a spec, the cluster expires leases in virtual time, so their holders must renew them in that time too.</remarks>
    public static TimeProvider Of(ActorSystem system) => (system.Scheduler as ITaskRunner)?.Clock ?? Instance;

    public override long GetTimestamp() =>
        SystemClock is { } clock && GetTime(clock, out var time) == 0
            ? (time.Seconds * NanosecondsPerSecond) + time.Nanoseconds
            : base.GetTimestamp();

    /// <summary>Returns the number of the clock that counts suspend, or null if .NET's own does, as on Windows.</summary>
    public static int? NumberOn(Func<OSPlatform, bool> isPlatform)
    {
        if (isPlatform(OSPlatform.Linux))
        {
            return BootTime;
        }

        return isPlatform(OSPlatform.OSX) ? MonotonicRaw : null;
    }

    private static int? FindSystemClock() =>
        NumberOn(RuntimeInformation.IsOSPlatform) is { } clock && GetTime(clock, out _) == 0 ? clock : null;

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
