using System.CommandLine;
using System.Globalization;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary><c>testkit</c>: how many virtual seconds a spec gets through in a real one, next to an earlier commit.</summary>
internal static class TestKitCommand
{
    public static Command Create()
    {
        var seconds = Measures.Number("--seconds", "How many virtual seconds each spec runs.", 300, 1);
        var repeats = Measures.Number("--repeats", "How many times each build is measured.", 3, 1);
        var baseline = new Option<string>("--baseline")
        {
            Description = "The commit to compare with.",
            DefaultValueFactory = _ => "e66b22a2",
        };
        var command = new Command("testkit", "The speed of the TestKit, next to an earlier commit.") { baseline, seconds, repeats };
        command.SetAction(parsed => Run(parsed.GetRequiredValue(baseline), parsed.GetValue(seconds), parsed.GetValue(repeats)));
        return command;
    }

    private static void Run(string commit, int seconds, int repeats)
    {
        var folder = Path.Combine(Repository.Root, "artifacts", "benchmarks", "builds");
        var baseline = Build.OfCommit(commit, folder);
        var current = Build.OfCheckout(folder);

        // The builds take turns, so that other load on the machine affects both.
        List<Speed> before = [];
        List<Speed> after = [];
        for (var repeat = 0; repeat < repeats; repeat++)
        {
            before.Add(Measure(baseline, seconds));
            after.Add(Measure(current, seconds));
        }

        Tables.Print(
            $"TestKit: virtual seconds in a real one; three servers, one command a second for {seconds} s; medians of {repeats}",
            ["spec", baseline.Label, current.Label, "ratio"],
            [Row("the first of its process", speed => speed.First), Row("the second", speed => speed.Second)]);

        IReadOnlyList<string> Row(string name, Func<Speed, double> figure)
        {
            var then = Statistics.Median(before.Select(figure));
            var now = Statistics.Median(after.Select(figure));
            return [name, Tables.Round(then), Tables.Round(now), Tables.Fine(now / then)];
        }
    }

    private static Speed Measure(Build build, int seconds)
    {
        var speeds = Build.Run(build.Spec, Repository.Root, [$"{seconds}"])
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => seconds / double.Parse(line, CultureInfo.InvariantCulture))
            .ToList();
        return new Speed(speeds[0], speeds[1]);
    }

    private sealed record Speed(double First, double Second);
}
