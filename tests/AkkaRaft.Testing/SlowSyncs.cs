namespace AkkaRaft.Testing;

/// <summary>Gives running processes slow disks: strace delays each of their syncs, until this is disposed of.</summary>
public sealed class SlowSyncs : IAsyncDisposable
{
    private const string PtraceScope = "/proc/sys/kernel/yama/ptrace_scope";

    private readonly Dictionary<int, SyscallTrace> _traces = [];

    private SlowSyncs()
    {
    }

    /// <summary>Says why this machine cannot delay syncs and what to do about it, or returns null.</summary>
    public static string? WhyUnavailable()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        if (!folders.Any(folder => File.Exists(Path.Combine(folder, "strace"))))
        {
            return "Slow disks need strace. Install it (Debian: apt-get install strace).";
        }

        // By default, Yama lets a user trace only the tracer's own descendants.
        var mayAttach = Environment.IsPrivilegedProcess || !File.Exists(PtraceScope) || File.ReadAllText(PtraceScope).Trim() == "0";
        return mayAttach ? null : "Slow disks need the right to trace the nodes. Run as root, or set kernel.yama.ptrace_scope to 0.";
    }

    /// <summary>Returns once all the processes have slow disks. With a delay of zero, it leaves them alone.</summary>
    public static async Task<SlowSyncs> StartAsync(IEnumerable<int> processes, TimeSpan delay)
    {
        var slow = new SlowSyncs();
        if (delay == TimeSpan.Zero)
        {
            return slow;
        }

        try
        {
            foreach (var process in processes)
            {
                slow._traces[process] = await SyscallTrace.StartAsync(process, $"delay_enter={(long)delay.TotalMicroseconds}");
            }

            return slow;
        }
        catch
        {
            await slow.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Ends the delay for one process. Call it right before you kill that process. Otherwise strace holds a syncing thread until its delay
    /// is over, and the connections stay open meanwhile.
    /// </summary>
    public async Task ReleaseAsync(int process)
    {
        if (_traces.Remove(process, out var trace))
        {
            await trace.DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _traces.Keys.ToList())
        {
            await ReleaseAsync(process);
        }
    }
}
