using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>Finds unused, unfinished and scattered code.</summary>
public class SourceTests
{
    [Fact]
    public void No_class_is_spread_over_several_files() =>
        Findings.AssertNone(Repository.Sources("src").SelectMany(path => SourceRules.Partial(path, Repository.Read(path))));

    [Fact]
    public void A_class_has_its_own_file_and_a_summary() =>
        Findings.AssertNone(Repository.Sources("src").SelectMany(path => SourceRules.HardToFind(path, Repository.Read(path))));

    /// <summary>The adapters for the two versions of xunit have the same names on purpose.</summary>
    [Fact]
    public void No_two_files_declare_a_type_of_the_same_name() => Findings.AssertNone(
        from path in Repository.Sources("src")
        where !path.StartsWith("src/AkkaRaft.TestKit.Xunit2/")
        from name in SourceRules.TopLevelTypes(Repository.Read(path)).Distinct()
        group path by name into files
        where files.Count() > 1
        select $"{files.Key}: {string.Join(", ", files)}");

    [Fact]
    public void No_statement_assigns_a_tuple_to_a_tuple() =>
        Findings.AssertNone(Repository.Sources("src").SelectMany(path => SourceRules.TupleAssignments(path, Repository.Read(path))));

    /// <summary>The transport sees no state or command, and <c>ConnectionLog</c> also limits its lines at the level Info.</summary>
    [Fact]
    public void All_code_logs_through_BoundedLog() => Findings.AssertNone(
        Repository.Sources("src")
            .Where(path => !path.EndsWith("/TcpTransport.cs") && !path.EndsWith("/BoundedLog.cs"))
            .SelectMany(path => SourceRules.Matching(path, Repository.Read(path), @"GetLogger\(|[sS]ystem\.Log\b")));

    [Fact]
    public void Only_DiskSync_syncs_files() => Findings.AssertNone(
        Repository.Sources("src")
            .Where(path => path != "src/AkkaRaft/FileSystem/DiskSync.cs")
            .SelectMany(path => SourceRules.Syncs(path, Repository.Read(path))));

    [Theory]
    [InlineData("file.Flush(true);")]
    [InlineData("file.Flush(flushToDisk: isLast);")]
    [InlineData("RandomAccess.FlushToDisk(file);")]
    [InlineData("File.Create(path, 0, FileOptions.WriteThrough);")]
    [InlineData("""[DllImport("libc", EntryPoint = "fdatasync")]""")]
    [InlineData("private static extern int fsync(int file);")]
    public void Another_way_to_sync_is_found(string code) => Assert.Single(SourceRules.Syncs("bad.cs", code));

    /// <summary>On Windows, .NET's own renames are not durable.</summary>
    [Fact]
    public void Only_DiskSync_renames_files() => Findings.AssertNone(
        Repository.Sources("src")
            .Where(path => path is not "src/AkkaRaft/FileSystem/DiskSync.cs")
            .SelectMany(path => SourceRules.Matching(path, Repository.Read(path), @"\b(File|Directory)\.(Move|Replace)\(")));

    /// <summary>On Windows, <see cref="DriveInfo"/> refuses a share, and measures the wrong disk for a mounted folder.</summary>
    [Fact]
    public void Only_FreeSpace_measures_disks() => Findings.AssertNone(
        Repository.Sources("src")
            .Where(path => path != "src/AkkaRaft/FileSystem/FreeSpace.cs")
            .SelectMany(path => SourceRules.Matching(path, Repository.Read(path), @"\bDriveInfo\b")));

    [Fact]
    public void Only_the_launcher_starts_processes() => Findings.AssertNone(
        Repository.Sources("tests")
            .Where(path => path is not ("tests/AkkaRaft.Testing/Launcher.cs" or "tests/AkkaRaft.Testing/Reaper.cs"))
            .SelectMany(path => SourceRules.Matching(path, Repository.Read(path), @"\bProcess\.Start\(|new Process ?[({]")));

    /// <summary>The excluded files are programs, whose hosts must set the real exit code.</summary>
    [Fact]
    public void Only_TestHost_builds_a_host_in_a_test() => Findings.AssertNone(
        Repository.Sources("tests")
            .Where(path => !Regex.IsMatch(path, @"^tests/(AkkaRaft\.Benchmarks|AkkaRaft\.(RegionHost|Soak|UpgradeClient)/|UserHost/)"))
            .Where(path => !path.EndsWith("HostCommand.cs"))
            .Where(path => path != "tests/AkkaRaft.Testing/TestHost.cs")
            .SelectMany(path => SourceRules.Matching(path, Repository.Read(path), @"\bHost\.Create\w+Builder\(")));

    [Fact]
    public void A_class_that_is_hard_to_find_is_found()
    {
        const string code = "/// <summary>A job.</summary>\nclass C { }";
        Assert.Single(SourceRules.HardToFind("Other.cs", code));
        Assert.Single(SourceRules.HardToFind("C.cs", "class C { }"));
        Assert.Empty(SourceRules.HardToFind("C.cs", code));
    }

    [Fact]
    public void A_tuple_assignment_is_found()
    {
        Assert.Single(SourceRules.TupleAssignments("bad.cs", "var (a, b) = (1, 2);"));
        Assert.Empty(SourceRules.TupleAssignments("good.cs", "var (a, b) = Pair();"));
    }

    [Fact]
    public void No_work_is_left_unfinished() => Findings.AssertNone(
        Repository.Sources("src").Concat(Repository.Sources("tests"))
            .Where(path => !path.StartsWith("tests/AkkaRaft.Tidy/", StringComparison.Ordinal))
            .SelectMany(path => SourceRules.Unfinished(path, Repository.Read(path))));

    [Fact]
    public void Nothing_is_declared_that_nobody_uses()
    {
        var words = Repository.Sources("src").Concat(Repository.Sources("tests")).Concat(Repository.Sources("samples"))
            .SelectMany(path => Identifiers(Repository.Read(path)))
            .CountBy(word => word)
            .ToDictionary();
        Findings.AssertNone(
            from path in Repository.Sources("src")
            from member in SourceRules.HiddenMembers(path, Repository.Read(path))
            where words.GetValueOrDefault(member.Name) < 2 && member.Name != "Main"
            select $"{member.Where}: nobody uses {member.Name}");
    }

    [Fact]
    public void A_partial_class_is_found()
    {
        Assert.Single(SourceRules.Partial("bad.cs", "partial class C { }"));
        Assert.Empty(SourceRules.Partial("good.cs", "class C { }"));
    }

    [Fact]
    public void A_note_of_unfinished_work_is_found()
    {
        Assert.Single(SourceRules.Unfinished("bad.cs", "// TODO"));
        Assert.Empty(SourceRules.Unfinished("good.cs", "// Done"));
    }

    private static IEnumerable<string> Identifiers(string text)
    {
        var from = -1;
        for (var i = 0; i <= text.Length; i++)
        {
            var isPart = i < text.Length && (char.IsLetterOrDigit(text[i]) || text[i] == '_');
            if (isPart && from < 0)
            {
                from = i;
            }
            else if (!isPart && from >= 0)
            {
                yield return text[from..i];
                from = -1;
            }
        }
    }
}
