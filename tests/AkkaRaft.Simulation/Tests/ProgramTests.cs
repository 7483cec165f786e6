using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>The program's output.</summary>
public sealed class ProgramTests : IDisposable
{
    private readonly StringWriter _output = new();

    public void Dispose() => _output.Dispose();

    [Fact]
    public void A_clean_seed_says_so()
    {
        Assert.Equal(0, Execute("--seed", "1", "--seconds", "5"));
        Assert.Contains("Seed 1: clean.", _output.ToString());
    }

    [Fact]
    [Trait("Lane", "nightly-simulator")]
    public void A_failing_seed_is_shown_with_the_invariant_the_last_steps_and_how_to_replay_it() =>
        new Mutant(CoreMutation.AnswerBeforeWrite).Find(ShowFailingSeed)();

    private static void ShowFailingSeed()
    {
        var output = new StringWriter();

        Assert.Equal(1, Commands.Execute(CommandLine.Parse(["--seed", "1", "--mutation", "AnswerBeforeWrite", "--trace", "5"]), output));

        var shown = output.ToString();
        Assert.Contains("DurableBeforeAnswer is broken after", shown);
        Assert.Contains("BROKEN DurableBeforeAnswer", shown);
        Assert.Contains("dotnet run --project tests/AkkaRaft.Simulation -- --seed 1 --seconds 60 --mutation AnswerBeforeWrite", shown);
    }

    [Fact]
    public void A_history_that_is_not_linearizable_is_drawn_and_shown_up_to_where_it_breaks()
    {
        var page = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}", "history.html");
        var report = Run.Of(new RunSettings { Seed = 1, SafetyTime = 2 * Duration.Second });
        var broken = new InvariantBrokenException("Linearizability", "a read is stale", "the drawing") { HappenedAt = Duration.Second };

        Failure.Show(report with { Broken = broken }, CommandLine.Parse(["--trace", "10", "--timeline", page]), _output);

        var shown = _output.ToString().Split('\n');
        Assert.Contains(shown, line => line.Contains("Linearizability is broken"));
        Assert.Equal(10, shown.Count(line => line.TrimStart().StartsWith("0.9", StringComparison.Ordinal)));
        Assert.Equal("the drawing", File.ReadAllText(page));
        Directory.Delete(Path.GetDirectoryName(page)!, recursive: true);
    }

    [Fact]
    public void A_scenario_is_played_by_its_name()
    {
        Assert.Equal(0, Execute("--scenario", "figure-8", "--seeds", "2"));
        Assert.Contains("Scenario figure-8: as it must be, with 2 seeds from 1 on.", _output.ToString());
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void A_campaign_reports_progress_and_runs_one_seed_in_a_hundred_twice()
    {
        Assert.Equal(0, Execute("--seeds", "100", "--seconds", "0.5"));

        var shown = _output.ToString();
        Assert.Contains("100 seeds, ", shown);
        Assert.Contains("states a second", shown);
        Assert.Contains("0 failed; 1 of them run twice", shown);
    }

    [Fact]
    public void A_campaign_continues_after_a_failure_and_counts_lost_commands_and_early_ends_separately()
    {
        var campaign = new Campaign(CommandLine.Parse(["--seeds", "6", "--seconds", "0.5"]), _output) { RunSeed = WithOutcomes };

        Assert.False(campaign.Execute());

        var lines = _output.ToString().TrimEnd().Split(_output.NewLine);
        Assert.Equal("Failed seeds: 2, 5.", lines[^2]);
        Assert.Equal("6 seeds from 1 on: 4 clean, 2 failed; 0 of them run twice.", lines[^1]);

        static RunReport WithOutcomes(RunSettings settings, Trace? trace)
        {
            var report = Run.Of(settings, trace);
            return settings.Seed is 2 or 5 ? report with { Broken = new InvariantBrokenException("Liveness", "on purpose") } : report;
        }
    }

    [Fact]
    public void A_campaign_names_the_seeds_that_hang()
    {
        var never = new TaskCompletionSource<RunReport>();
        var campaign = new Campaign(CommandLine.Parse(["--seeds", "3"]), _output) { RunSeed = Hang, SeedDeadline = TimeSpan.Zero };

        Assert.False(campaign.Execute());

        Assert.Contains("Failed seeds: 1, 2, 3.", _output.ToString());
        never.SetCanceled();

        RunReport Hang(RunSettings settings, Trace? trace) => never.Task.Result;
    }

    [Fact]
    public void The_hashes_do_not_depend_on_the_number_of_threads()
    {
        Execute("--hash", "--seeds", "4", "--seconds", "1", "--threads", "1");
        var alone = _output.ToString();

        Execute("--hash", "--seeds", "4", "--seconds", "1", "--threads", "4");

        Assert.Equal(alone + alone, _output.ToString());
    }

    [Fact]
    public void An_exception_before_the_first_step_is_reported_with_its_seed()
    {
        var report = Run.Of(new RunSettings { Seed = 7, Servers = 100 });

        Assert.Equal("Unexpected", report.Broken?.Invariant);
        Assert.Equal(7UL, report.Settings.Seed);
    }

    [Fact]
    [Trait("Lane", "nightly-simulator")]
    public void A_failing_run_is_shrunk_to_a_shorter_one_that_breaks_the_same_invariant() =>
        new Mutant(CoreMutation.SkipUpToDateCheck).Find(ShrinkFailingRun)();

    private static void ShrinkFailingRun()
    {
        var output = new StringWriter();
        var seed = MutationSeeds.Recorded()[nameof(CoreMutation.SkipUpToDateCheck)];
        var failing = Run.Of(new RunSettings { Seed = (ulong)seed, Mutation = CoreMutation.SkipUpToDateCheck });

        var shrunk = new Shrinker(failing, output).Shrink();

        Assert.Equal(failing.Broken!.Invariant, shrunk.Broken!.Invariant);
        Assert.True(Shrinker.Weight(shrunk) < Shrinker.Weight(failing));
        Assert.Equal(shrunk.EndedAt, Run.Of(shrunk.Settings).EndedAt);
        Assert.Contains("Shrunk in", output.ToString());
    }

    [Theory]
    [InlineData("--seed")]
    [InlineData("--seed", "x")]
    [InlineData("--servers", "6")]
    [InlineData("--mutation", "Nonsense")]
    [InlineData("--threads", "0")]
    [InlineData("--unknown")]
    public void Invalid_arguments_are_rejected(params string[] arguments) =>
        Assert.Throws<ArgumentException>(() => CommandLine.Parse(arguments));

    [Fact]
    public void A_replay_command_includes_every_setting_of_the_run()
    {
        var settings = new RunSettings
        {
            Seed = 9,
            SafetyTime = 2500 * Duration.Millisecond,
            Servers = 5,
            OnlyFaults = new HashSet<int> { 7, 1 },
            Mutation = CoreMutation.ApplyTwice,
        };

        var arguments = settings.ReplayCommand.Split(" -- ")[1].Split(' ');

        var line = CommandLine.Parse(arguments);
        Assert.Equal(9UL, line.Seed);
        Assert.Equal(settings.SafetyTime, line.Run.SafetyTime);
        Assert.Equal(5, line.Run.Servers);
        Assert.Equal([1, 7], line.Run.OnlyFaults!.Order());
        Assert.Equal(CoreMutation.ApplyTwice, line.Run.Mutation);
    }

    private int Execute(params string[] arguments) => Commands.Execute(CommandLine.Parse(arguments), _output);
}
