namespace AkkaRaft.Simulation;

/// <summary>The scripted scenarios, each with several seeds.</summary>
public class ScenarioTests
{
    private const ulong Seeds = 5;

    public static TheoryData<string> Names => [.. ScenarioCatalog.All.Select(scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_scenario_keeps_all_invariants(string name) => Play(name, seed: 1);

    [Theory]
    [Trait("Lane", "nightly-simulator")]
    [MemberData(nameof(Names))]
    public void The_scenario_keeps_all_invariants_with_further_seeds(string name)
    {
        for (var seed = 2UL; seed <= Seeds; seed++)
        {
            Play(name, seed);
        }
    }

    [Theory]
    [Trait("Lane", "nightly-overload")]
    [InlineData("overload")]
    [InlineData("overload-with-failover")]
    public void A_cluster_recovers_from_many_kinds_of_floods(string name)
    {
        for (var seed = 1UL; seed <= 300; seed++)
        {
            Play(name, seed);
        }
    }

    [Fact]
    public void Names_are_unique() => Assert.Distinct(ScenarioCatalog.All.Select(scenario => scenario.Name));

    [Fact]
    public void The_error_for_an_unknown_name_lists_the_known_ones()
    {
        var failure = Assert.Throws<ArgumentException>(() => ScenarioCatalog.Named("figure-9"));

        Assert.Contains("figure-8", failure.Message);
    }

    private static void Play(string name, ulong seed)
    {
        var broken = ScenarioCatalog.Play(ScenarioCatalog.Named(name), seed);

        Assert.True(broken is null, $"{broken?.Message}\nReplay it with:\n  {ScenarioCatalog.ReplayCommand(name, seed)}");
    }
}
