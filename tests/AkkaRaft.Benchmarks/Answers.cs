using System.Diagnostics;

namespace AkkaRaft.Benchmarks;

/// <summary>Reads what a child process answers, without waiting forever.</summary>
internal static class Answers
{
    /// <summary>The longest work without a set duration is a build, or filling a large state.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(15);

    /// <summary>Returns the next line, or null if the process has ended. <c>seconds</c> is how long it was told to work.</summary>
    public static async Task<string?> ReadAsync(Process process, double seconds, CancellationToken cancellation)
    {
        var limit = Patience + TimeSpan.FromSeconds(seconds);
        try
        {
            return await process.StandardOutput.ReadLineAsync(cancellation).AsTask().WaitAsync(limit, cancellation);
        }
        catch (TimeoutException)
        {
            var command = string.Join(' ', process.StartInfo.ArgumentList.Prepend(process.StartInfo.FileName));
            throw new BenchmarkException($"{command} has not answered for {limit.TotalMinutes:0} minutes.");
        }
    }
}
