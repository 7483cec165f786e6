using System.Diagnostics;
using System.Runtime.InteropServices;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks;

/// <summary>Starts this program again, for its hidden commands. Parent and child talk over standard input and output.</summary>
internal static class ThisProgram
{
    public static Process Start(IEnumerable<string> arguments)
    {
        var dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet"));
        var start = new ProcessStartInfo(dotnet, [typeof(ThisProgram).Assembly.Location, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        return Launcher.Start(start);
    }
}
