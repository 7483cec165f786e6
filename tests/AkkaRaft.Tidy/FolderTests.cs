using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>The folders of <c>src</c> agree with their namespaces and with their page.</summary>
public sealed class FolderTests
{
    private static IEnumerable<IGrouping<string, string>> Folders => Repository.Sources("src").GroupBy(path => path[..path.LastIndexOf('/')]);

    // Extension methods such as UseSqlite are in the namespace of the type that they extend. RaftTestKit and [Seeds] have one name for
    // both versions of xunit, so that tests need no change when they move. Server, Transport and Data are one namespace each.
    [Fact]
    public void A_namespace_matches_its_folder() => Findings.AssertNone(
        from folder in Folders
        from path in folder
        where !path.EndsWith("Extensions.cs") && !path.EndsWith("Program.cs")
            && !path.EndsWith("/RaftTestKit.cs") && !path.EndsWith("/SeedsAttribute.cs")
            && !Repository.Read(path).Contains($"namespace {NamespaceOf(folder.Key)};")
        select path);

    [Fact]
    public void The_page_of_folders_describes_each_folder() => Findings.AssertNone(
        Folders.Select(folder => $"`{folder.Key["src/".Length..]}`")
            .Where(name => !Repository.Read("docs/internals/folders.md").Contains(name)));

    private static string NamespaceOf(string folder) =>
        Regex.Replace(folder, "^(src/AkkaRaft/(Server|Transport|Data))/.*", "$1")["src/".Length..].Replace('/', '.');
}
