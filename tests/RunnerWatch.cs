using System.Diagnostics;
using System.Runtime.CompilerServices;

/// <summary>
/// Ends a test process once the <c>dotnet test</c> or <c>dotnet run</c> above it has been killed. VSTest would run all remaining tests.
/// Each test project compiles this file. It needs Linux, and does nothing elsewhere.
/// </summary>
internal static class RunnerWatch
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    [ModuleInitializer]
    public static void Start()
    {
        var runners = OperatingSystem.IsLinux() ? CountRunners() : 0;
        if (runners > 0)
        {
            new Thread(() => Watch(runners)) { IsBackground = true, Name = nameof(RunnerWatch) }.Start();
        }
    }

    private static void Watch(int runners)
    {
        // When an ancestor dies, its child gets another parent, and the chain becomes shorter.
        while (CountRunners() >= runners)
        {
            Thread.Sleep(Interval);
        }

        Process.GetCurrentProcess().Kill();
    }

    /// <summary>Counts the ancestors up to the first that is not <c>dotnet</c>, such as a shell.</summary>
    private static int CountRunners()
    {
        var count = 0;
        for (var process = StatusOf("self", "PPid"); StatusOf(process, "Name") == "dotnet"; process = StatusOf(process, "PPid"))
        {
            count++;
        }

        return count;
    }

    private static string? StatusOf(string? process, string field)
    {
        try
        {
            return File.ReadLines($"/proc/{process}/status").Select(line => line.Split(":\t")).First(pair => pair[0] == field)[1];
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or belongs to another user.
            return null;
        }
    }
}
