using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>The links and excerpts of the pages are right. ReferenceTests checks the reference pages.</summary>
public partial class PageTests
{
    [Fact]
    public void Every_link_within_the_repository_leads_to_a_file_and_a_heading() =>
        Findings.AssertNone(Repository.Pages().SelectMany(path => DeadLinks(path, Repository.Read(path))));

    [Fact]
    public void The_index_of_the_guide_links_to_every_page() => Findings.AssertNone(
        from page in Repository.Files("docs/guide", "*.md")
        let name = page["docs/guide/".Length..]
        where name != "README.md" && !Repository.Read("docs/guide/README.md").Contains($"]({name})")
        select page);

    /// <summary>Comments and errors name pages by their path, where no link can be checked.</summary>
    [Fact]
    public void Code_and_settings_name_only_pages_that_exist() => Findings.AssertNone(
        from path in Repository.Files("deploy", "*").Concat(Repository.Files("hocon", "*"))
            .Concat(Repository.Files("src", "*.conf")).Concat(Repository.Sources("src"))
        from page in NamedPage().Matches(Repository.Read(path))
        where !File.Exists(Path.Combine(Repository.Root, page.Value))
        select $"{path}: {page.Value}");

    [Fact]
    public void A_dead_link_is_found()
    {
        Assert.Single(DeadLinks("README.md", "[a](docs/nowhere.md)"));
        Assert.Single(DeadLinks("README.md", "[a](docs/internals/protocol.md#no-such-heading)"));
        Assert.Empty(DeadLinks("README.md", "[a](docs/internals/protocol.md#invariants) and [b](https://getakka.net)"));
    }

    [Fact]
    public void Every_excerpt_matches_its_file() => Findings.AssertNone(
        from page in Repository.Pages()
        from excerpt in Excerpts.In(Repository.Read(page))
        where !excerpt.MatchesItsFile
        select $"{page}: {excerpt.Path} does not contain\n{excerpt.Code}");

    [Theory]
    [InlineData("akka-raft.server-id = node1", true)]
    [InlineData("akka-raft.server-id = node2", false)]
    public void An_excerpt_matches_only_if_its_file_has_the_line(string line, bool matches) => Assert.Equal(
        matches, Assert.Single(Excerpts.In($"<!-- from hocon/node1.conf -->\n```hocon\n{line}\n```")).MatchesItsFile);

    private static IEnumerable<string> DeadLinks(string path, string text)
    {
        foreach (Match link in LinkPattern().Matches(text))
        {
            var parts = link.Groups[1].Value.Split('#');
            var target = parts[0].Length == 0
                ? path
                : Path.GetRelativePath(
                    Repository.Root, Path.GetFullPath(Path.Combine(Repository.Root, Path.GetDirectoryName(path)!, parts[0])));
            var full = Path.Combine(Repository.Root, target);
            if (!File.Exists(full) && !Directory.Exists(full))
            {
                yield return $"{path}: {link.Groups[1].Value} leads to no file";
            }
            else if (parts.Length > 1 && !HeadingsOf(Repository.Read(target)).Contains(parts[1]))
            {
                yield return $"{path}: {link.Groups[1].Value} leads to no heading";
            }
        }
    }

    private static IEnumerable<string> HeadingsOf(string text) => HeadingPattern().Matches(text)
        .Select(match => NotInAnchors().Replace(match.Groups[1].Value.Trim().ToLowerInvariant(), "").Replace(' ', '-'));

    [GeneratedRegex(@"\]\((?!https?:|mailto:)([^)\s]+)\)")]
    private static partial Regex LinkPattern();

    [GeneratedRegex(@"\bdocs/[\w/-]+\.md")]
    private static partial Regex NamedPage();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex HeadingPattern();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NotInAnchors();
}
