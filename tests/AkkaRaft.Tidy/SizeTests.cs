using Xunit.Abstractions;

namespace AkkaRaft.Tidy;

/// <summary>To print the figures: <c>dotnet test tests/AkkaRaft.Tidy --filter SizeTests --logger "console;verbosity=detailed"</c>.</summary>
public sealed class SizeTests(ITestOutputHelper output)
{
    private const int MaxSourceLines = 33_000;

    /// <summary>The etcd API was added after the limit above was set, and has its own.</summary>
    private const int MaxEtcdLines = 2_100;
    private const int MaxPageLines = 1_800;

    private static IEnumerable<IGrouping<string, string>> Folders => Repository.Sources("src").GroupBy(path => path[..path.LastIndexOf('/')]);

    [Fact]
    public void Code_and_pages_stay_small()
    {
        var (code, pages) = (LinesOf(Repository.Sources("src")), LinesOf(Repository.Pages()));
        var etcd = LinesOf(Repository.Sources("src").Where(path => path.Contains("Etcd")));
        output.WriteLine($"{code} lines of C# in src ({etcd} for the etcd API), {pages} lines of documentation");

        Assert.InRange(code - etcd, 1, MaxSourceLines);
        Assert.InRange(etcd, 1, MaxEtcdLines);
        Assert.InRange(pages, 1, MaxPageLines);
    }

    [Fact]
    public void A_folder_has_5_to_15_files() => Assert.All(Folders, folder =>
    {
        output.WriteLine($"{folder.Count(),3} files {LinesOf(folder),6} lines  {folder.Key}");

        // A small package has fewer, and so has the session table.
        var mayBeSmall = folder.Key.Count('/') == 1 || folder.Key == "src/AkkaRaft.Core/Sessions";
        Assert.InRange(folder.Count(), mayBeSmall ? 1 : 5, 15);
    });

    // Extension methods such as UseSqlite are in the namespace of the type that they extend.
    [Fact]
    public void A_namespace_matches_its_folder() => Findings.AssertNone(
        from folder in Folders
        from path in folder
        where !path.EndsWith("Extensions.cs") && !path.EndsWith("Program.cs")
            && !Repository.Read(path).Contains($"namespace {folder.Key["src/".Length..].Replace('/', '.')};")
        select path);

    [Fact]
    public void The_architecture_describes_each_folder() => Findings.AssertNone(
        Folders.Select(folder => $"`{folder.Key["src/".Length..]}`")
            .Where(name => !Repository.Read("docs/internals/architecture.md").Contains(name)));

    private static int LinesOf(IEnumerable<string> paths) => paths.Sum(path => Repository.Read(path).Count('\n'));
}
