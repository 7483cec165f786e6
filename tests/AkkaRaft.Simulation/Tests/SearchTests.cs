using System.Globalization;
using AkkaRaft.Core;
using AkkaRaft.Testing;

namespace AkkaRaft.Simulation;

/// <summary>The model checker finds no fault in the core. <see cref="MutationTests"/> shows that it would.</summary>
public class SearchTests
{
    public static TheoryData<string> Quick => [.. SearchCases.Quick.Select(each => each.Name)];

    public static TheoryData<string> Nightly => [.. SearchCases.Nightly.Select(each => each.Name)];

    [Theory]
    [Trait("Lane", "nightly-search")]
    [MemberData(nameof(Quick))]
    public void Each_state_of_a_quick_case_keeps_all_invariants(string name) => Search(name);

    [Theory]
    [Trait("Lane", "nightly-search")]
    [MemberData(nameof(Nightly))]
    public void Each_state_of_a_large_case_keeps_all_invariants(string name) => Search(name);

    [Fact]
    public void A_search_that_does_not_end_is_a_failure() =>
        Assert.Equal("Incomplete", new ModelChecker(SearchCases.Named("election")).Search(maxStates: 100).Broken?.Invariant);

    [Fact]
    public void A_dead_end_is_a_failure_with_the_shortest_path_to_it()
    {
        var losesMajority = new SearchCase(
            "two-lost-disks", script => new(SearchStages.Led(script), Choice.Crash.On(1), Choice.LostDisk.On(2)) { LosesN1 = true });

        var result = new ModelChecker(losesMajority).Search();

        Assert.Equal("Liveness", result.Broken?.Invariant);
        Assert.Equal(["n1 crash", "n2 lost disk", "n2>n3", "n3>n2", "n2>n3"], result.Path);
    }

    [Fact]
    public void A_path_with_a_move_that_is_not_possible_fails() => Assert.Contains(
        "'n1>n2' is no longer possible", ScenarioCatalog.Play(SearchScenarios.Path("stale", "election", "n1>n2"), seed: 1)?.Message);

    /// <summary>A search is worth nothing if a copy of a server behaves differently from the original.</summary>
    [Fact]
    public void A_run_has_the_same_trace_if_its_servers_are_saved_and_loaded_all_the_time() =>
        Assert.Equal(TraceOf(copies: false), TraceOf(copies: true));

    private static string TraceOf(bool copies)
    {
        using var trace = new Trace(keptLines: 1);
        var archive = new Archive(StepRunner.SharedTypes, zeroed: []);
        var stage = new Script(Seed: 1, trace).Stage(3, new ProtocolOptions { SnapshotEntries = 10 }, acts: CodeChanges.Never);
        stage.World.Acting!.HasMutableState = true;
        stage.StartWithLeader();
        stage.StartClients();
        for (var round = 1; round <= 2000; round++)
        {
            stage.RunFor(2 * Duration.Millisecond);
            if (round % 100 == 0)
            {
                stage.World.Network.Request(SearchStages.Command(stage, new Act { Bug = Bug.Everywhere }), to: 0);
            }

            if (round % 602 == 0)
            {
                stage.World.Leader?.Stop("it crashes", restartAfter: Duration.Second);
            }

            foreach (var server in stage.Servers.Where(_ => copies))
            {
                archive.Load(archive.Save(server), server);
            }
        }

        Assert.True(stage.World.Statistics is { Rebuilds: > 0, SnapshotsReceived: > 0, LeadersElected: > 1 }, $"{stage.World.Statistics}");
        return trace.Hash();
    }

    private static void Search(string name)
    {
        var result = new ModelChecker(SearchCases.Named(name)).Search();
        if (result.Broken is not null)
        {
            using var explanation = new StringWriter();
            SearchCommand.Explain(result, CoreMutation.None, Failure.ShownSteps, explanation);
            Assert.Fail($"{explanation}");
        }

        // The number changes a little with the core. A large change means that the case is no longer what it was.
        var start = $"| `{name}` | {result.Bounds} |";
        var row = File.ReadLines(Path.Combine(Checkout.Root, "docs", "internals", "testing.md"))
            .FirstOrDefault(line => line.StartsWith(start, StringComparison.Ordinal));
        var listed = int.Parse(row?[start.Length..].Trim(' ', '|') ?? "0", NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
        Assert.True(Math.Abs(listed - result.States) <= result.States / 10, $"Update docs/internals/testing.md:\n{result.Row}");
    }
}
