using System.Diagnostics;

namespace AkkaRaft.Benchmarks.Groups;

/// <summary>The CPU time that some processes have used so far, in seconds, and that of each of their threads.</summary>
internal sealed record CpuUse(double Seconds, IReadOnlyList<Dictionary<int, double>> Threads)
{
    public static CpuUse Of(IReadOnlyList<Process> processes)
    {
        foreach (var process in processes)
        {
            process.Refresh();
        }

        return new CpuUse(
            processes.Sum(process => process.TotalProcessorTime.TotalSeconds),
            [.. processes.Select(process => process.Threads.Cast<ProcessThread>().ToDictionary(thread => thread.Id, SecondsOf))]);
    }

    /// <summary>Adds up the busiest thread of each process. In a region with many groups, that one runs the replicas.</summary>
    public double BusiestThreadsSince(CpuUse earlier) =>
        Threads.Zip(earlier.Threads, (now, then) => now.Max(thread => thread.Value - then.GetValueOrDefault(thread.Key))).Sum();

    private static double SecondsOf(ProcessThread thread)
    {
        try
        {
            return thread.TotalProcessorTime.TotalSeconds;
        }
        catch (InvalidOperationException)
        {
            // The thread has ended since it was listed.
            return 0;
        }
    }
}
