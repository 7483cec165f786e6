using System.Diagnostics;
using System.Text;

namespace AkkaRaft.Testing;

/// <summary>The result of a child process that has run to its end unattended.</summary>
public sealed record FinishedProgram(int ExitCode, byte[] OutputBytes, string Error)
{
    /// <summary>Enough for a build on a busy machine.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    public string Output => Encoding.UTF8.GetString(OutputBytes);

    /// <summary>Runs a program, with <paramref name="input"/> as its standard input if that is given.</summary>
    /// <exception cref="TimeoutException">It has not ended in time, and was killed with its descendants.</exception>
    public static async Task<FinishedProgram> RunAsync(ProcessStartInfo start, TimeSpan? within = null, byte[]? input = null)
    {
        start.RedirectStandardInput = input is not null;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        using var process = Launcher.Start(start);
        using var output = new MemoryStream();
        var copied = process.StandardOutput.BaseStream.CopyToAsync(output);
        var error = process.StandardError.ReadToEndAsync();
        if (input is not null)
        {
            await process.StandardInput.BaseStream.WriteAsync(input);
            process.StandardInput.Close();
        }

        var limit = within ?? Timeout;
        try
        {
            await Task.WhenAll(process.WaitForExitAsync(), copied, error).WaitAsync(limit);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            var command = string.Join(' ', [start.FileName, .. start.ArgumentList, start.Arguments]).TrimEnd();
            throw new TimeoutException($"{command} did not end within {limit.TotalMinutes:0} min.");
        }

        return new FinishedProgram(process.ExitCode, output.ToArray(), await error);
    }

    /// <summary>Runs a program and blocks. It uses the thread pool, because the caller may hold the only thread of its context.</summary>
    public static FinishedProgram Run(ProcessStartInfo start, TimeSpan? within = null) =>
        Task.Run(() => RunAsync(start, within)).GetAwaiter().GetResult();
}
