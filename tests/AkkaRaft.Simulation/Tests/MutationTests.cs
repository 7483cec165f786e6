using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>Do the tests bite? Each fault that is put into the core on purpose is found, and by the invariant that it breaks.</summary>
public class MutationTests
{
    public static TheoryData<string> All => [.. Mutations.All.Select(mutation => mutation.ToString())];

    [Fact]
    public void Each_has_a_recorded_seed_among_the_first_200()
    {
        var seeds = Mutations.RecordedSeeds();

        var isComplete = Mutations.All.Select(mutation => $"{mutation}").ToHashSet().SetEquals(seeds.Keys);
        Assert.True(isComplete, $"The mutations have changed. Record their seeds with:\n  {Mutations.RecordCommand}");
        Assert.All(seeds.Values, seed => Assert.InRange(seed, 1, Mutations.MaxSeeds));
    }

    [Theory]
    [Trait("Lane", "ci")]
    [MemberData(nameof(All))]
    public void Is_found_by_its_recorded_seed(string mutation)
    {
        var report = Mutations.Replay(Enum.Parse<RaftFault>(mutation));

        Assert.True(report is not null, $"The recorded seed no longer finds {mutation}. Find a new one:\n  {Mutations.RecordCommand}");
        Assert.DoesNotContain(report.Broken!.Invariant, new[] { "CoreAssertion", "Unexpected" });
    }
}
