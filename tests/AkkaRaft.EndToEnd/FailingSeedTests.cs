using System.Diagnostics;
using System.Reflection;
using System.Text.RegularExpressions;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Lets a spec with <c>[Seeds]</c> fail in each version of xunit, and runs the command that it prints.</summary>
public sealed partial class FailingSeedTests
{
    [Fact]
    [Trait("Lane", "nightly-packages")]
    public async Task Exploring_finds_the_double_command_of_the_sample_and_the_guide_shows_its_diagram()
    {
        var sample = new Project("samples/MessageDrops", "CLIENT", "naive");

        var explored = await sample.TestAsync("--filter RetrySpec");
        var replayed = await sample.TestAsync(Replay().Match(explored).Groups["arguments"].Value);

        Assert.Contains("The collection contained 2 items", explored);
        Assert.Matches(@"Failed: +1, Passed: +[1-9]", explored);
        Assert.Matches(@"Failed: +1, Passed: +0,", replayed);
        var diagram = Diagram().Match(explored).Value;
        Assert.Contains("propose add {\"amount\":1}", diagram, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(diagram, Diagram().Match(replayed).Value);

        var guide = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/guide/testing.md"));

        // The guide shows only some lines of the diagram, in their order.
        var shown = Diagram().Match(guide.ReplaceLineEndings("\n")).Value.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.NotEmpty(shown);
        Assert.Equal(shown, diagram.Split('\n').Intersect(shown));
        Assert.Contains(Replay().Match(explored).Value, guide);
    }

    [Fact]
    [Trait("Lane", "nightly-packages")]
    public async Task Exploring_finds_the_money_that_a_forgetful_account_creates()
    {
        var explored = await new Project("samples/Accounts/Specs", "RECEIVER", "forgetful").TestAsync("--filter conserved");

        Assert.Matches(@"Expected: 300\s+Actual: +[3-9]\d\d", explored);
        Assert.Matches(@"Credit \{ .* of '\w+'", explored);
    }

    [Fact]
    [Trait("Lane", "nightly-packages")]
    public async Task Xunit_v3_stops_at_the_first_failure_and_says_how_to_repeat_it()
    {
        var project = new Project("tests/AkkaRaft.TestKit.Xunit.Tests", "AKKARAFT_TEST_FAILING_SEED", "3");

        var explored = await project.TestAsync("--filter SeedsTests");
        var replayed = await project.TestAsync(Replay().Match(explored).Groups["arguments"].Value);

        Assert.Matches(@"Failed: +1, Passed: +2, Skipped: +2,", explored);
        Assert.Contains("The seed is 3.", explored);
        Assert.Contains("sequenceDiagram", explored);
        Assert.Matches(@"Failed: +1, Passed: +0, Skipped: +0,", replayed);
    }

    [Theory]
    [Trait("Lane", "nightly-packages")]
    [InlineData("tests/AkkaRaft.Tests", "Failed: +6, Passed: +0, Skipped: +0,")]
    [InlineData("tests/AkkaRaft.TestKit.Xunit.Tests", "Failed: +6, Passed: +0, Skipped: +6,")]
    public async Task No_lifetime_of_a_test_class_skips_the_last_checks(string folder, string summary)
    {
        using var terminated = new TemporaryFolder();

        var output = await new Project(folder, "AKKARAFT_TEST_LIFETIMES", terminated.Path).TestAsync("--filter TestKit.LifetimeTests");

        Assert.Matches(summary, output);
        Assert.Equal(6, Regex.Count(output, "RaftTestException : Dice is not deterministic"));

        // A class that replaces Dispose has taken over the end of its actor system.
        var ended = Directory.GetFiles(terminated.Path).Select(Path.GetFileName).ToHashSet();
        Assert.All(
            ["Plain", "WithAsyncLifetime", "WithAsyncDisposable", "WithAfterAllThatForgetsItsBase"], name => Assert.Contains(name, ended));
    }

    [Fact]
    [Trait("Lane", "nightly-packages")]
    public async Task Passing_specs_that_crash_and_cut_off_servers_print_no_warning()
    {
        var output = await new Project("samples/MessageDrops", "CLIENT", "").TestAsync("--logger console;verbosity=detailed");

        Assert.Contains("Test Run Successful", output);
        Assert.DoesNotContain("[WARNING]", output);
    }

    [GeneratedRegex("The seed is .* dotnet test (?<arguments>.+)")]
    private static partial Regex Replay();

    [GeneratedRegex("sequenceDiagram\n(    .+\n)+")]
    private static partial Regex Diagram();

    /// <summary>A test project, and the environment variable that makes it fail.</summary>
    private sealed class Project(string folder, string variable, string value)
    {
        public async Task<string> TestAsync(string arguments)
        {
            var configuration = GetType().Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
            var start = new ProcessStartInfo("dotnet", $"test {arguments} --no-build -c {configuration} --disable-build-servers")
            {
                WorkingDirectory = Path.Combine(Checkout.Root, folder),
                Environment = { [variable] = value },
            };
            var run = await FinishedProgram.RunAsync(start);
            return (run.Output + run.Error).ReplaceLineEndings("\n");
        }
    }
}
