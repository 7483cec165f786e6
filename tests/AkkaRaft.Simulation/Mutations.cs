using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Testing;

namespace AkkaRaft.Simulation;

/// <summary>Do the invariants bite? Puts faults into the core on purpose, and keeps a seed that finds each.</summary>
internal static class Mutations
{
    public const string RecordCommand = "dotnet run --project tests/AkkaRaft.Simulation -- --mutations";

    /// <summary>The last seed that a fault may take. If none up to here finds it, the simulator has become too weak.</summary>
    public const int MaxSeeds = 200;

    private static readonly JsonSerializerOptions Json = new() { WriteIndented = true, NewLine = "\n" };

    public static IEnumerable<RaftFault> All => Enum.GetValues<RaftFault>().Where(fault => fault != RaftFault.None);

    private static string SeedsFile => Path.Combine(Checkout.Root, "tests", "AkkaRaft.Simulation", "mutations.json");

    /// <summary>The seed for each mutation, by its name.</summary>
    public static Dictionary<string, int> RecordedSeeds() =>
        JsonSerializer.Deserialize<Dictionary<string, int>>(File.ReadAllText(SeedsFile))!;

    /// <summary>Returns the run of the recorded seed, or null if there is none or it does not find the fault.</summary>
    public static RunReport? Replay(RaftFault mutation) =>
        RecordedSeeds().TryGetValue($"{mutation}", out var seed) ? Try(mutation, seed) : null;

    /// <summary>Tries the recorded seed, and then all others. Returns null if none finds the fault.</summary>
    public static RunReport? Find(RaftFault mutation) => Replay(mutation)
        ?? Enumerable.Range(1, MaxSeeds).Select(seed => Try(mutation, seed)).FirstOrDefault(report => report is not null);

    /// <summary>Finds all of them, prints a table and records their seeds. Returns false if one was not found.</summary>
    public static bool RecordAll(CommandLine line, TextWriter output)
    {
        output.WriteLine("| fault | found by | seed | after virtual seconds |");
        output.WriteLine("| --- | --- | --- | --- |");
        var seeds = new SortedDictionary<string, ulong>(StringComparer.Ordinal);
        foreach (var (mutation, report) in line.InParallel(All).Select(mutation => (mutation, Find(mutation))))
        {
            if (report is null)
            {
                output.WriteLine($"| {mutation} | not found | – | – |");
                continue;
            }

            seeds[$"{mutation}"] = report.Settings.Seed;
            output.WriteLine($"| {mutation} | {report.Broken!.Invariant} | {report.Settings.Seed} | {Duration.Text(report.EndedAt)} |");
        }

        File.WriteAllText(SeedsFile, $"{JsonSerializer.Serialize(seeds, Json)}\n");
        output.WriteLine($"Recorded seeds for {seeds.Count} of {All.Count()} mutations in {SeedsFile}.");
        return seeds.Count == All.Count();
    }

    private static RunReport? Try(RaftFault mutation, int seed)
    {
        var report = Run.Of(new RunSettings { Seed = (ulong)seed, CoreFaults = mutation });
        return report.Broken is null ? null : report;
    }
}
