using System.Diagnostics;

namespace AkkaRaft.Testing;

/// <summary>Starts all child processes of tests and benchmarks. On Linux, neither they nor their children outlive this process.</summary>
/// <remarks>Use <see cref="RunningProgram"/> or <see cref="FinishedProgram"/>, unless the test must handle the pipes itself.</remarks>
public static class Launcher
{
    public static Process Start(ProcessStartInfo start)
    {
        // The caller may have copied the environment before the reaper's variables were in it.
        foreach (var (name, value) in Reaper.EnsureStarted())
        {
            start.Environment[name] = value;
        }

        return Process.Start(start) ?? throw new InvalidOperationException($"{start.FileName} could not be started.");
    }

    /// <summary>Calls code that starts its processes itself, such as the program's local cluster or Playwright.</summary>
    public static T Start<T>(Func<T> start)
    {
        Reaper.EnsureStarted();
        return start();
    }
}
