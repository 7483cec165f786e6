using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>
/// Each package shows a whole program on its page, or a whole file, and that compiles. Code that does not begin with its usings is an
/// excerpt.
/// </summary>
public partial class PackageReadmeTests
{
    public static TheoryData<string> Readmes => [.. Repository.Files("src", "README.md")];

    [Theory]
    [MemberData(nameof(Readmes))]
    public void The_code_in_a_packages_readme_compiles(string readme)
    {
        var programs = Code().Matches(Repository.Read(readme)).Select(block => block.Groups[1].Value).ToList();

        var needsExample =
            readme is not ("src/AkkaRaft.Core/README.md" or "src/AkkaRaft.Node/README.md" or "src/AkkaRaft.Templates/README.md");
        Assert.True(programs.Count > 0 || !needsExample, $"{readme} shows no code with its usings.");
        Findings.AssertNone(programs.SelectMany(ErrorsIn));
    }

    /// <summary>A package's page is shown without the repository, so it names the guide's pages instead of linking to them.</summary>
    [Theory]
    [MemberData(nameof(Readmes))]
    public void A_packages_readme_has_no_relative_link_and_names_only_pages_that_exist(string readme)
    {
        var text = Repository.Read(readme);

        Findings.AssertNone(RelativeLink().Matches(text).Select(link => $"{readme}: {link.Value} leads nowhere in a package"));
        Findings.AssertNone(NamedPage().Matches(text).Select(page => page.Value).Except(Repository.Pages()));
    }

    [Fact]
    public void Code_that_does_not_compile_is_found() =>
        Assert.Contains("NoSuchMethod", Assert.Single(ErrorsIn("AkkaRaft.Raft.NoSuchMethod();")));

    private static IEnumerable<string> ErrorsIn(string program) => Compiler.Compile(program).Errors();

    [GeneratedRegex("^```csharp\r?\n(using .*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Code();

    [GeneratedRegex(@"\]\((?!https://|#)[^)\s]+\)")]
    private static partial Regex RelativeLink();

    [GeneratedRegex(@"\bdocs/[\w/-]+\.md")]
    private static partial Regex NamedPage();
}
