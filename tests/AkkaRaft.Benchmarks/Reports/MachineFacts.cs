using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.Reports;

/// <summary>The machine and the versions that were measured.</summary>
internal sealed record MachineFacts
{
    /// <summary>When the run began, in UTC.</summary>
    public DateTime Started { get; init; } = DateTime.UtcNow;

    /// <summary>The arguments of this program.</summary>
    public string Arguments { get; init; } = string.Join(' ', Environment.GetCommandLineArgs().Skip(1));

    /// <summary>The processor's name.</summary>
    public string Processor { get; init; } = ProcessorName();

    /// <summary>How many processors there are.</summary>
    public int Processors { get; init; } = Environment.ProcessorCount;

    /// <summary>The machine's memory in bytes.</summary>
    public long MemoryBytes { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The operating system.</summary>
    public string System { get; init; } = global::System.Runtime.InteropServices.RuntimeInformation.OSDescription;

    /// <summary>The version of .NET.</summary>
    public string Runtime { get; init; } = Environment.Version.ToString();

    /// <summary>The systems, with the versions that they print.</summary>
    public required IReadOnlyDictionary<string, string> Versions { get; init; }

    /// <summary>Asks the systems for their versions.</summary>
    public static MachineFacts Of(IEnumerable<SystemUnderTest> systems) =>
        new() { Versions = systems.ToDictionary(system => system.Label, VersionOf) };

    private static string VersionOf(SystemUnderTest system) =>
        FinishedProgram.Run(new ProcessStartInfo(system.Program, "--version")).Output.Split('\n')[0];

    private static string ProcessorName() =>
        File.ReadLines("/proc/cpuinfo").FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal))
            is { } line ? line[(line.IndexOf(':') + 1)..].Trim() : "unknown";
}
