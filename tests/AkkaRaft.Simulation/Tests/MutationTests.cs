using AkkaRaft.Core;
using Xunit.Abstractions;

namespace AkkaRaft.Simulation;

/// <summary>The simulator's invariants catch each bug that is put into a copy of the core on purpose.</summary>
public class MutationTests(ITestOutputHelper output)
{
    public static TheoryData<string> All => [.. MutationSeeds.All.Select(mutation => mutation.ToString())];

    public static TheoryData<string> InCases =>
        [.. MutationSeeds.All.Where(mutation => MutationCases.CaseOf(mutation) is not null).Select(mutation => $"{mutation}")];

    [Fact]
    public void Each_has_a_recorded_seed_among_the_first_200()
    {
        var seeds = MutationSeeds.Recorded();

        var isComplete = MutationSeeds.All.Select(mutation => $"{mutation}").ToHashSet().SetEquals(seeds.Keys);
        Assert.True(isComplete, $"The mutations have changed. Record their seeds with:\n  {MutationSeeds.RecordCommand}");
        Assert.All(seeds.Values, seed => Assert.InRange(seed, 1, MutationSeeds.MaxSeeds));
    }

    [Fact]
    public void Each_original_text_occurs_once_in_its_file() => Assert.All(
        MutationSeeds.All.SelectMany(MutationTable.EditsOf).Distinct(), edit => edit.ApplyTo(File.ReadAllText(edit.FullPath)));

    [Theory]
    [InlineData("b")]
    [InlineData("a a")]
    public void A_text_that_is_missing_or_ambiguous_is_refused(string source) =>
        Assert.Throws<InvalidOperationException>(() => new SourceEdit("File.cs", "a", "c").ApplyTo(source));

    /// <summary>Otherwise a bug in the copy itself could be mistaken for a caught mutation.</summary>
    [Fact]
    [Trait("Lane", "nightly-mutations")]
    public void A_copy_without_a_bug_breaks_no_invariant() => Assert.Null(MutationSeeds.Find(CoreMutation.None, [1, 2, 3, 4]));

    [Theory]
    [Trait("Lane", "nightly-mutations")]
    [MemberData(nameof(All))]
    public void Is_found_by_its_recorded_seed(string mutation)
    {
        var found = MutationSeeds.Find(Enum.Parse<CoreMutation>(mutation), [MutationSeeds.Recorded()[mutation]]);

        Assert.True(found is not null, $"The recorded seed no longer finds {mutation}. Find a new one:\n  {MutationSeeds.RecordCommand}");
        Assert.DoesNotContain(found.Invariant, new[] { "CoreAssertion", "Unexpected" });
    }

    [Fact]
    [Trait("Lane", "nightly-mutations")]
    public void A_copy_without_a_bug_passes_a_search() => Assert.Null(MutationCases.Search(CoreMutation.None, "throws").Found);

    [Theory]
    [Trait("Lane", "nightly-mutations")]
    [MemberData(nameof(InCases))]
    public void Is_found_by_a_search_whose_path_fails_as_a_scenario(string name)
    {
        var mutation = Enum.Parse<CoreMutation>(name);

        var (found, replayed, moves) = MutationCases.Search(mutation, MutationCases.CaseOf(mutation)!);

        output.WriteLine($"{name}: {found} after {moves} moves");
        Assert.DoesNotContain(found, new[] { null, "Incomplete", "CoreAssertion", "Unexpected", "Scenario" });
        Assert.True(moves >= 0, "The bug shows before the search begins. Choose another case.");
        Assert.Equal(found, replayed);
    }
}
