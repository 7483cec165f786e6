using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Testing;

namespace AkkaRaft.Simulation;

/// <summary>Finds and records a seed that catches each deliberate bug. This shows that the invariants can fail.</summary>
internal static class MutationSeeds
{
    public const string RecordCommand = "dotnet run --project tests/AkkaRaft.Simulation -- --mutations";

    /// <summary>The last seed that a fault may take. If none up to here finds it, the simulator has become too weak.</summary>
    public const int MaxSeeds = 200;

    private static readonly JsonSerializerOptions Json = new() { WriteIndented = true, NewLine = "\n" };

    public static IEnumerable<CoreMutation> All => Enum.GetValues<CoreMutation>().Where(fault => fault != CoreMutation.None);

    private static string SeedsFile => Path.Combine(Checkout.Root, "tests", "AkkaRaft.Simulation", "Mutations", "seeds.json");

    /// <summary>The seed for each mutation, by its name.</summary>
    public static Dictionary<string, int> Recorded() => JsonSerializer.Deserialize<Dictionary<string, int>>(File.ReadAllText(SeedsFile))!;

    /// <summary>Builds the mutant, and returns the first of these seeds that breaks an invariant, or null.</summary>
    public static Catch? Find(CoreMutation mutation, IEnumerable<int> seeds)
    {
        var brokenBy = new Mutant(mutation).Find(BrokenInvariant);
        foreach (var seed in seeds)
        {
            if (brokenBy($"{mutation}", seed) is { } invariant)
            {
                return new Catch(seed, invariant);
            }
        }

        return null;
    }

    /// <summary>Finds all of them, prints a table and records their seeds. Returns false if one was not found.</summary>
    public static bool RecordAll(CommandLine line, TextWriter output)
    {
        output.WriteLine("| fault | found by | seed |");
        output.WriteLine("| --- | --- | --- |");
        var seeds = new SortedDictionary<string, int>(StringComparer.Ordinal);
        foreach (var (mutation, found) in line.InParallel(All).Select(mutation => (mutation, Find(mutation, RecordedSeedFirst(mutation)))))
        {
            if (found is null)
            {
                output.WriteLine($"| {mutation} | not found | – |");
                continue;
            }

            seeds[$"{mutation}"] = found.Seed;
            output.WriteLine($"| {mutation} | {found.Invariant} | {found.Seed} |");
        }

        File.WriteAllText(SeedsFile, $"{JsonSerializer.Serialize(seeds, Json)}\n");
        output.WriteLine($"Recorded seeds for {seeds.Count} of {All.Count()} mutations in {SeedsFile}.");
        return seeds.Count == All.Count();
    }

    private static IEnumerable<int> RecordedSeedFirst(CoreMutation mutation) =>
        Enumerable.Range(1, MaxSeeds).Prepend(Recorded().GetValueOrDefault($"{mutation}", 1)).Distinct();

    private static string? BrokenInvariant(string mutation, int seed) =>
        Run.Of(new RunSettings { Seed = (ulong)seed, Mutation = Enum.Parse<CoreMutation>(mutation) }).Broken?.Invariant;

    public sealed record Catch(int Seed, string Invariant);
}
