using System.Globalization;

namespace AkkaRaft.Benchmarks.Machine;

/// <summary>The CPU time of the threads on which .NET optimizes hot methods. A process is warm once they are idle.</summary>
internal sealed class JitTime
{
    /// <summary>Linux keeps only the first 15 characters of a thread's name.</summary>
    private const string ThreadName = ".NET Tiered Com";

    private readonly Dictionary<string, long> _nanoseconds = [];

    public static JitTime Of(IEnumerable<int> processes)
    {
        var time = new JitTime();
        foreach (var thread in processes.SelectMany(process => Directory.EnumerateDirectories($"/proc/{process}/task")))
        {
            time._nanoseconds[thread] = NanosecondsOf(thread);
        }

        return time;
    }

    /// <summary>
    /// Returns the seconds since an earlier sample. A thread that has ended meanwhile does not count: it was idle before.
    /// </summary>
    public double SecondsSince(JitTime earlier) =>
        _nanoseconds.Sum(thread => Math.Max(0, thread.Value - earlier._nanoseconds.GetValueOrDefault(thread.Key))) / 1e9;

    private static long NanosecondsOf(string thread)
    {
        try
        {
            return File.ReadAllText(Path.Combine(thread, "comm")).StartsWith(ThreadName, StringComparison.Ordinal)
                ? long.Parse(File.ReadAllText(Path.Combine(thread, "schedstat")).Split(' ')[0], CultureInfo.InvariantCulture)
                : 0;
        }
        catch (IOException)
        {
            // The thread has just ended.
            return 0;
        }
    }
}
