using System.Diagnostics;
using AkkaRaft.Testing;

namespace AkkaRaft.Soak.Nodes;

/// <summary>The program <c>akkaraft</c>, as an operator runs it.</summary>
internal static class Akkaraft
{
    public static IReadOnlyList<string> Command { get; } = ["dotnet", Path.Combine(AppContext.BaseDirectory, "AkkaRaft.Node.dll")];

    /// <summary>Runs a command, and keeps its output in <c>operator.log</c>. Returns that output if it fails, and otherwise null.</summary>
    public static async Task<string?> RunAsync(Cluster cluster, params string[] arguments)
    {
        // Exit code 4 is an internal error, and 2 a mistake in the arguments. No fault excuses those.
        int[] expected = [0, 1, 3];
        var began = cluster.Log.Now;
        var run = await FinishedProgram.RunAsync(new ProcessStartInfo("setsid", ["--wait", .. Command, .. arguments]));
        var output = $"`akkaraft {string.Join(' ', arguments)}` exited with {run.ExitCode}:\n{run.Output}{run.Error}".TrimEnd();
        lock (Command)
        {
            File.AppendAllLines(cluster.FileOf("operator.log"), [$"{RunLog.Format(began)} {output}"]);
        }

        if (!expected.Contains(run.ExitCode))
        {
            throw new SoakFailure(output);
        }

        return run.ExitCode == 0 ? null : output;
    }
}
