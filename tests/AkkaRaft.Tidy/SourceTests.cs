using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>Finds unused code, and calls that bypass the one safe way to do something.</summary>
public class SourceTests
{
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

    /// <summary>Such a file gets the default permissions, so all users could read a backup.</summary>
    [Fact]
    public void No_sample_or_page_creates_a_stream_that_all_users_can_read() => Findings.AssertNone(
        Repository.Sources("src").Concat(Repository.Sources("samples")).Concat(Repository.Files("docs/guide", "*.md"))
            .SelectMany(path => SourceRules.Matching(path, Repository.Read(path), @"\bFile\.(Create|OpenWrite)\(")));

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
