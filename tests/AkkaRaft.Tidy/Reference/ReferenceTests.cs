using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding;

namespace AkkaRaft.Tidy.Reference;

/// <summary>The guide's reference says what the code says. Run with <c>AKKARAFT_RECORD=1</c> to write its generated parts again.</summary>
public partial class ReferenceTests
{
    private const string Folder = "docs/guide/reference";

    private static readonly Dictionary<string, Func<string>> Generators = new()
    {
        ["commands"] = CommandReference.Commands,
        ["shared-options"] = CommandReference.SharedOptions,
        ["settings"] = SettingReference.Settings,
        ["server-options"] = () => OptionReference.Of(new RaftServerOptions()),
        ["client-options"] = () => OptionReference.Of(new RaftClientOptions()),
        ["region-options"] = () => OptionReference.Of(new RaftRegionOptions()),
        ["proxy-options"] = () => OptionReference.Of(new RaftRegionProxyOptions()),
        ["server-metrics"] = MetricReference.OfServers,
        ["region-metrics"] = MetricReference.OfRegions,
    };

    public static TheoryData<string> Pages => [.. Repository.Files(Folder, "*.md")];

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_generated_parts_are_what_the_code_says(string page)
    {
        var committed = Read(page);
        var generated = Part().Replace(committed, part => Generate(part.Groups[1].Value));
        if (Environment.GetEnvironmentVariable("AKKARAFT_RECORD") == "1" && generated != committed)
        {
            File.WriteAllText(Path.Combine(Repository.Root, page), generated);
        }

        Assert.Equal(Read(page), generated);
    }

    [Fact]
    public void Each_generated_part_is_on_one_page()
    {
        var parts = Repository.Files(Folder, "*.md").SelectMany(page => Part().Matches(Read(page))).Select(part => part.Groups[1].Value);

        Assert.Equal(Generators.Keys.Order(), parts.Order());
    }

    [Theory]
    [InlineData("Problems that make a server unhealthy", true)]
    [InlineData("Warnings", false)]
    public void Each_problem_is_in_the_right_table(string heading, bool makesUnhealthy)
    {
        var section = Read($"{Folder}/problems.md").Split("\n## ").Single(each => each.StartsWith($"{heading}\n"));
        var listed = section.Split('\n')
            .Where(line => line.StartsWith("| `"))
            .SelectMany(row => row.Split('|')[1].Split(','))
            .Select(kind => kind.Trim(' ', '`'));
        var kinds = Enum.GetValues<ProblemKind>()
            .Where(kind => new ServerProblem(kind, "").MakesUnhealthy == makesUnhealthy)
            .Select(kind => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{kind}"));

        Assert.Equal(kinds.Order(), listed.Order());
    }

    private static string Read(string page) => Repository.Read(page).ReplaceLineEndings("\n");

    private static string Generate(string name) => $"<!-- generated: {name} -->\n\n{Generators[name]()}\n<!-- end -->";

    [GeneratedRegex(@"<!-- generated: (\S+) -->.*?<!-- end -->", RegexOptions.Singleline)]
    private static partial Regex Part();
}
