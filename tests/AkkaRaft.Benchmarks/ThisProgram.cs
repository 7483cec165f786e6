using System.Diagnostics;
using System.Runtime.InteropServices;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks;

/// <summary>Starts this program again, for its hidden commands. Parent and child talk over standard input and output.</summary>
internal static class ThisProgram
{
    /// <summary>Starts a process, optionally with the <c>runtimeconfig.json</c> of another program.</summary>
    public static Process Start(IEnumerable<string> arguments, string? runtimeConfig = null)
    {
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet"));
        string[] runtime = runtimeConfig is null ? [] : ["--runtimeconfig", runtimeConfig];
        var start = new ProcessStartInfo(dotnet, ["exec", .. runtime, typeof(ThisProgram).Assembly.Location, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        return Launcher.Start(start);
    }
}
