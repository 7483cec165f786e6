using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>Every test is in a lane that CI runs, and tests in real time stay out of the default lane.</summary>
public sealed partial class LaneTests
{
    private const string SmokeProject = "tests/AkkaRaft.EndToEnd/";

    private static IEnumerable<string> TestFiles =>
        Repository.Sources("tests").Concat(Repository.Sources("samples")).Where(path => !path.EndsWith($"/{nameof(LaneTests)}.cs"));

    [Fact]
    public void CI_runs_every_lane_that_a_test_names() => Findings.AssertNone(
        from path in TestFiles
        from lane in LanesOf(path)
        let isRun = lane == "smoke" ? path.StartsWith(SmokeProject) : Repository.Read(".ci/run").Contains($"AkkaRaft.sln -p:Lane={lane}")
        where !isRun
        select $"{path}: nothing runs the lane '{lane}' there");

    [Fact]
    public void The_default_lane_leaves_out_exactly_the_lanes_that_tests_name()
    {
        var leftOut = LeftOutPattern().Matches(Repository.Read("tests/Directory.Build.props")).Select(match => match.Groups[1].Value);

        Assert.Equal(TestFiles.SelectMany(LanesOf).Distinct().Order(), leftOut.Order());
    }

    [Fact]
    public void A_test_that_starts_hosts_or_nodes_names_a_lane() => Findings.AssertNone(
        from path in TestFiles
        let text = Repository.Read(path)
        where (text.Contains("[Fact") || text.Contains("[Theory")) && HarnessPattern().IsMatch(text) && !LanesOf(path).Any()
        select path);

    private static IEnumerable<string> LanesOf(string path) =>
        TraitPattern().Matches(Repository.Read(path)).Select(match => match.Groups[1].Value);

    [GeneratedRegex("""Trait\("Lane", "([^"]*)"\)""")]
    private static partial Regex TraitPattern();

    [GeneratedRegex(@"Lane!=([\w-]+)")]
    private static partial Regex LeftOutPattern();

    [GeneratedRegex(@"\b(TestHosts?|AkkaClusterSystems|(Test|Remote|Discovery|Region|Host|Sharded)Cluster)\b")]
    private static partial Regex HarnessPattern();
}
