using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>The links and excerpts of the pages are right. ReferenceTests checks the reference pages.</summary>
public partial class PageTests
{
    [Fact]
    public void Every_link_within_the_repository_leads_to_a_file_and_a_heading() =>
        Findings.AssertNone(Repository.Pages().SelectMany(path => DeadLinks(path, Repository.Read(path))));

    [Fact]
    public void The_index_of_the_guide_lists_every_page() => Findings.AssertNone(
        from page in Repository.Files("docs/guide", "*.md")
        let name = page["docs/guide/".Length..]
        where name != "README.md" && !Repository.Read("docs/guide/README.md").Contains($"]({name})")
        select page);

    /// <summary>Comments name pages by their path, where no link can be checked.</summary>
    [Fact]
    public void The_files_for_operators_name_only_pages_that_exist() => Findings.AssertNone(
        from path in Repository.Files("deploy", "*").Concat(Repository.Files("hocon", "*"))
        from page in NamedPage().Matches(Repository.Read(path))
        where !File.Exists(Path.Combine(Repository.Root, page.Value))
        select $"{path}: {page.Value}");

    [Fact]
    public void The_page_for_clients_names_each_way_in_which_a_request_fails() => Findings.AssertNone(
        from type in typeof(RaftRequestException).Assembly.GetExportedTypes()
        where type.IsSubclassOf(typeof(RaftRequestException)) && !Repository.Read("docs/guide/clients.md").Contains($"`{type.Name}`")
        select type.Name);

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

    [Fact]
    public void The_readme_quotes_the_follower_and_the_leader_of_RaftActor()
    {
        var behaviors = Excerpts.In(Repository.Read("README.md")).Where(excerpt => excerpt.Path.EndsWith("/RaftActor.cs")).ToList();

        Assert.Equal(["private void Follower()", "private void Leader()"], behaviors.Select(behavior => behavior.Code.Split('\n')[0]));
        Assert.False((behaviors[0] with { Code = behaviors[0].Code.Replace("Follower", "Leader") }).MatchesItsFile);
    }

    [Fact]
    public void The_architecture_has_at_most_1500_words() =>
        Assert.InRange(Regex.Count(Repository.Read("docs/internals/architecture.md"), @"\S+"), 1, 1500);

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
