using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AkkaRaft.Tidy;

/// <summary>Each test is in exactly one lane, and something runs that lane. A test without the trait is in the default lane.</summary>
public sealed partial class LaneTests
{
    /// <summary>build/Lanes.targets looks for smoke tests only here.</summary>
    private const string SmokeProject = "tests/AkkaRaft.Node.Tests/";

    private static readonly CSharpParseOptions DebugBuild = new(preprocessorSymbols: ["CRASH_POINTS"]);

    private static readonly string[] DefaultLaneProjects =
        [.. ProjectPattern().Matches(Repository.Read("build/Lanes.targets")).Select(match => match.Groups[1].Value)];

    private static readonly string[] NightlyLanes =
        [.. PartPattern().Matches(Repository.Read(".ci/nightly")).Select(match => $"nightly-{match.Groups[1].Value}")];

    private static readonly Test[] Tests =
        [.. Repository.Sources("tests").Concat(Repository.Sources("samples")).SelectMany(path => TestsIn(path, Repository.Read(path)))];

    [Fact]
    public void Each_test_is_in_one_lane() => Findings.AssertNone(
        from test in Tests
        let fault = FaultOf(test)
        where fault is not null
        select $"{test.Path}: {test.Name} {fault}");

    [Fact]
    public void Each_lane_has_tests() =>
        Findings.AssertNone(NightlyLanes.Concat(["smoke", "ci"]).Except(Tests.SelectMany(test => test.Lanes)));

    [Fact]
    public void Each_project_with_tests_is_in_the_solution()
    {
        var solution = Repository.Read("AkkaRaft.sln").Replace('\\', '/');
        var projects = Tests.Select(test => test.Path.Split('/')).Select(path => $"{path[0]}/{path[1]}/").Distinct();

        Findings.AssertNone(projects.Where(project => !solution.Contains(project)));
    }

    [Theory]
    [InlineData("""class C { [Fact, Trait("Lane", "nightly-typo")] void T() { } }""", "nothing runs")]
    [InlineData("""class C { [Fact, Trait("Lane", "smoke")] void T() { } }""", "nothing runs")]
    [InlineData("""[Trait("Lane", "ci")] class C { [Theory, Trait("Lane", "nightly-kills")] void T() { } }""", "several lanes")]
    [InlineData("""class C { TestHosts _hosts; [Fact] void T() { } }""", "starts hosts or other programs")]
    [InlineData("""class C { [FactWith(SystemPackage.Strace)] void T() { } }""", "starts hosts or other programs")]
    [InlineData("""class C { [Fact] void T() { } }""", "build/Lanes.targets")]
    public void A_test_in_no_lane_or_in_the_wrong_one_is_found(string code, string fault) =>
        Assert.Contains(fault, FaultOf(Assert.Single(TestsIn("tests/Other/C.cs", code))));

    private static string? FaultOf(Test test) => test.Lanes switch
    {
        [] when test.UsesHarness => "starts hosts or other programs, so it needs a lane (docs/internals/testing.md)",
        [] when !DefaultLaneProjects.Any(test.Path.StartsWith) => "needs a lane, or its project must be in build/Lanes.targets",
        [] or ["ci"] => null,
        ["smoke"] when test.Path.StartsWith(SmokeProject) => null,
        [var lane] => NightlyLanes.Contains(lane) ? null : $"is in the lane '{lane}', which nothing runs. See .ci/nightly",
        _ => "is in several lanes. Put the trait on the class or on its tests, not on both",
    };

    private static IEnumerable<Test> TestsIn(string path, string text) =>
        from type in CSharpSyntaxTree.ParseText(text, DebugBuild).GetRoot().DescendantNodes().OfType<TypeDeclarationSyntax>()
        let tests = type.Members.OfType<MethodDeclarationSyntax>().Where(IsTest).ToList()
        where tests.Count > 0
        let isShared = type.ChildNodes().Except(tests).Any(NamesHarness)
        from test in tests
        select new Test(path, test.Identifier.Text, [.. LanesOf(type), .. LanesOf(test)], isShared || NamesHarness(test));

    private static bool IsTest(MethodDeclarationSyntax method) =>
        AttributesOf(method).Any(attribute => $"{attribute.Name}".Contains("Fact") || $"{attribute.Name}".Contains("Theory"));

    private static bool NamesHarness(SyntaxNode code) =>
        code.DescendantNodes().OfType<IdentifierNameSyntax>().Any(name => HarnessPattern().IsMatch(name.Identifier.Text));

    private static IEnumerable<string> LanesOf(MemberDeclarationSyntax member) =>
        from attribute in AttributesOf(member)
        where $"{attribute.Name}".Contains("Trait")
        let arguments = attribute.ArgumentList!.Arguments.Select(argument => $"{argument}".Trim('"')).ToList()
        where arguments[0].Equals("Lane", StringComparison.OrdinalIgnoreCase)
        select arguments[1];

    private static IEnumerable<AttributeSyntax> AttributesOf(MemberDeclarationSyntax member) =>
        member.AttributeLists.SelectMany(list => list.Attributes);

    [GeneratedRegex(@"^([a-z0-9-]+) +\|", RegexOptions.Multiline)]
    private static partial Regex PartPattern();

    [GeneratedRegex(@"<DefaultLaneProject Include=""\$\(MSBuildProjectDirectory\)/(.+/)\*\.csproj""")]
    private static partial Regex ProjectPattern();

    [GeneratedRegex("^(TestHosts?|AkkaClusterSystems|(Test|Tls|Remote|Discovery|Region|Host|Sharded|Downing)Cluster|(Three|Region)Nodes"
        + "|Launcher|SystemPackage)$")]
    private static partial Regex HarnessPattern();

    private sealed record Test(string Path, string Name, string[] Lanes, bool UsesHarness);
}
