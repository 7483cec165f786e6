using System.Globalization;
using System.Runtime.InteropServices;

namespace AkkaRaft.Benchmarks.Machine;

/// <summary>What Linux counts for a process, from <c>/proc/PID</c>.</summary>
/// <param name="CpuSeconds">CPU time since its start, in user and in kernel mode.</param>
/// <param name="ResidentBytes">Its memory now.</param>
/// <param name="PeakResidentBytes">Its peak memory.</param>
/// <param name="WrittenBytes">The bytes that it has written to disk.</param>
internal sealed record ProcessFigures(double CpuSeconds, long ResidentBytes, long PeakResidentBytes, long WrittenBytes)
{
    /// <summary>Reads the figures of a running process.</summary>
    public static ProcessFigures Of(int process)
    {
        var status = File.ReadAllLines($"/proc/{process}/status");
        var io = File.ReadAllLines($"/proc/{process}/io");
        return new ProcessFigures(
            CpuSecondsOf(process), 1024 * Field(status, "VmRSS:"), 1024 * Field(status, "VmHWM:"), Field(io, "write_bytes:"));
    }

    /// <summary>Reads the CPU clock of a process. It counts nanoseconds, and includes threads that have ended.</summary>
    public static double CpuSecondsOf(int process) => GetCpuClock(process, out var clock) == 0 && GetTime(clock, out var time) == 0
        ? time.Seconds + (time.Nanoseconds / 1e9)
        : throw new BenchmarkException($"Process {process} has ended during a measurement.");

    private static long Field(string[] lines, string name) =>
        lines.FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal)) is { } line
            ? Number(line[name.Length..].Replace("kB", "").Trim())
            : 0;

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    [DllImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static extern int GetCpuClock(int process, out int clock);

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
