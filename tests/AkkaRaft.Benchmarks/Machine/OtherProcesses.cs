using System.Globalization;

namespace AkkaRaft.Benchmarks.Machine;

/// <summary>
/// All processes in <c>/proc</c> except this one, its children, and kernel threads, which do the I/O of the measured processes.
/// </summary>
internal static class OtherProcesses
{
    private const double TicksPerSecond = 100;
    private const long KernelThreadFlag = 0x200000;

    // Fields of /proc/PID/stat, counted after the program's name, which is in parentheses and may contain spaces.
    private const int Parent = 1;
    private const int Flags = 6;
    private static readonly Range OwnAndChildTimes = 11..15;

    /// <summary>Their total CPU time. A process that ends passes its time to its parent, so short-lived processes count too.</summary>
    public static double CpuSeconds() => Directory.EnumerateDirectories("/proc")
        .Where(folder => int.TryParse(Path.GetFileName(folder), out var id) && id != Environment.ProcessId)
        .Sum(TicksOf) / TicksPerSecond;

    private static long TicksOf(string folder)
    {
        try
        {
            var stat = File.ReadAllText(Path.Combine(folder, "stat"));
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            var isOther = Number(fields[Parent]) != Environment.ProcessId && (Number(fields[Flags]) & KernelThreadFlag) == 0;
            return isOther ? fields[OwnAndChildTimes].Sum(Number) : 0;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The process has just ended, or is hidden from this user.
            return 0;
        }
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
