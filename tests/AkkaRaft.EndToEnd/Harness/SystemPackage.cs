namespace AkkaRaft.EndToEnd.Harness;

/// <summary>What some tests need besides the .NET SDK.</summary>
public enum SystemPackage
{
    Chromium,
    Mount,
    PostgreSql,
    Script,
    Strace,
}

/// <summary>Finds the programs of packages.</summary>
internal static class SystemPackages
{
    private static readonly string[] Browsers = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
    private static readonly Lazy<bool> CanMount = new(SmallDisk.CanMount);

    /// <summary>The browser; <c>AKKARAFT_CHROMIUM</c> may name its program.</summary>
    public static string? Browser =>
        Environment.GetEnvironmentVariable("AKKARAFT_CHROMIUM") is { Length: > 0 } own && File.Exists(own)
            ? own
            : Browsers.Select(Find).FirstOrDefault(found => found is not null);

    /// <summary>The folder with PostgreSQL's programs, which Debian does not put on the PATH.</summary>
    public static string? PostgresFolder
    {
        get
        {
            const string debian = "/usr/lib/postgresql";
            var versions = Directory.Exists(debian) ? Directory.GetDirectories(debian) : [];
            return versions.OrderByDescending(version => double.TryParse(Path.GetFileName(version), out var number) ? number : 0)
                .Select(version => Path.Combine(version, "bin"))
                .FirstOrDefault(folder => File.Exists(Path.Combine(folder, "initdb")))
                ?? Path.GetDirectoryName(Find("initdb"));
        }
    }

    /// <summary>
    /// Why a test is skipped: the package is not installed. Never where <c>AKKARAFT_TEST_ALL</c> is set, as in CI: the test then runs, and fails.
    /// </summary>
    public static string? WhySkipped(SystemPackage package) =>
        IsThere(package) || Environment.GetEnvironmentVariable("AKKARAFT_TEST_ALL") is { Length: > 0 } ? null : package switch
        {
            SystemPackage.Mount => "Mounting a disk in memory takes Linux, root, and mount (Debian: apt-get install mount).",
            SystemPackage.Script => "script is not installed (Debian: apt-get install bsdutils).",
            _ => $"{package} is not installed (Debian: apt-get install {package.ToString().ToLowerInvariant()}).",
        };

    /// <summary>Whether a package's programs are there.</summary>
    public static bool IsThere(SystemPackage package) => package switch
    {
        SystemPackage.Chromium => Browser is not null,
        SystemPackage.Mount => CanMount.Value,
        SystemPackage.PostgreSql => PostgresFolder is not null,
        _ => Find(package.ToString().ToLowerInvariant()) is not null,
    };

    /// <summary>Finds a program on the PATH.</summary>
    public static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
}

/// <summary>A test that is skipped where a package is not installed.</summary>
public sealed class FactWithAttribute : FactAttribute
{
    public FactWithAttribute(SystemPackage package) => Skip = SystemPackages.WhySkipped(package);
}

/// <summary>A test with data that is skipped where a package is not installed.</summary>
public sealed class TheoryWithAttribute : TheoryAttribute
{
    public TheoryWithAttribute(SystemPackage package) => Skip = SystemPackages.WhySkipped(package);
}
