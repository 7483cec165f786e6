using System.Runtime.InteropServices;
using Akka.Actor;
using AkkaRaft.Dispatch;

namespace AkkaRaft.KeyValue.Client;

/// <summary>A monotonic clock that includes time in suspend. On Linux, .NET's own clock does not.</summary>
internal sealed class LeaseClock : TimeProvider
{
    /// <summary>The number of CLOCK_BOOTTIME on Linux.</summary>
    private const int BootTime = 7;

    private const long NanosecondsPerSecond = 1_000_000_000;
    private static readonly bool HasBootTime = OperatingSystem.IsLinux() && GetTime(BootTime, out _) == 0;
    private static readonly LeaseClock Instance = new();

    public override long TimestampFrequency => HasBootTime ? NanosecondsPerSecond : base.TimestampFrequency;

    /// <summary>In a spec, the cluster expires leases in virtual time, so their holders must renew them in that time too.</summary>
    public static TimeProvider Of(ActorSystem system) => (system.Scheduler as ITaskRunner)?.Clock ?? Instance;

    public override long GetTimestamp() =>
        HasBootTime && GetTime(BootTime, out var time) == 0
            ? (time.Seconds * NanosecondsPerSecond) + time.Nanoseconds
            : base.GetTimestamp();

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
