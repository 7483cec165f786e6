using System.Diagnostics;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>What some tests need besides the .NET SDK.</summary>
public enum SystemPackage
{
    Chromium,
    DockerCompose,
    Etcd,
    Etcd3Gateway,
    KubeApiServer,
    Mount,
    Patroni,
    PgBouncer,
    PostgreSql,
    PowerShell,
    Promtool,
    Qemu,
    Script,
    Strace,
    Wine,
}

/// <summary>Finds the programs that system packages install.</summary>
internal static class SystemPackages
{
    /// <summary>The interpreter that sees Debian's Python packages; another may come first on the PATH.</summary>
    public const string Python = "/usr/bin/python3";

    /// <summary>Only root has this folder on the PATH.</summary>
    public const string PgBouncer = "/usr/sbin/pgbouncer";

    public const string Qemu = "qemu-aarch64-static";

    /// <summary>Where <c>.ci/install</c> puts what must stay outside the checkout.</summary>
    public static readonly string Cache = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/akkaraft");

    /// <summary>The C library, OpenSSL and the others that .NET needs under <see cref="Qemu"/>.</summary>
    public static readonly string Arm64Libraries = Path.Combine(Cache, "arm64/debian");

    /// <summary>The script that runs a Windows program.</summary>
    public static readonly string Wine = Path.Combine(Checkout.Root, ".ci/wine");

    private static readonly string[] Browsers = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
    private static readonly Lazy<bool> CanMount = new(SmallDisk.CanMount);

    /// <summary>The path of the browser. <c>AKKARAFT_CHROMIUM</c> overrides it.</summary>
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
    /// Returns the reason to skip a test if its package is missing. If <c>AKKARAFT_TEST_ALL</c> is set, as in CI, this returns null, so
    /// that the test runs and fails.
    /// </summary>
    public static string? WhySkipped(SystemPackage package) =>
        IsThere(package) || Environment.GetEnvironmentVariable("AKKARAFT_TEST_ALL") is { Length: > 0 } ? null : package switch
        {
            SystemPackage.DockerCompose => "docker-compose is not on the PATH (conda-forge: docker-compose).",
            SystemPackage.KubeApiServer => "kube-apiserver or kubeadm is not on the PATH (conda-forge: kubernetes-server).",
            SystemPackage.Etcd => "etcd 3.4 is not installed (Debian: apt-get install etcd-server etcd-client python3).",
            SystemPackage.Etcd3Gateway => "etcd3gw is not installed (Debian: apt-get install python3-etcd3gw python3-oslotest).",
            SystemPackage.Patroni => "Patroni is not installed (Debian: apt-get install patroni python3-etcd postgresql etcd-client).",
            SystemPackage.Mount => "Mounting a disk in memory takes Linux, root, and mount (Debian: apt-get install mount).",
            SystemPackage.PowerShell => "This takes Linux and pwsh (dotnet tool install --global PowerShell).",
            SystemPackage.Promtool => "promtool is not installed (Debian: apt-get install prometheus).",
            SystemPackage.Qemu => "QEMU or the libraries for Arm64 are missing (.ci/install qemu).",
            SystemPackage.Wine => "Wine or the .NET SDK for Windows is missing (.ci/install wine).",
            SystemPackage.Script => "script is not installed (Debian: apt-get install bsdutils).",
            _ => $"{package} is not installed (Debian: apt-get install {package.ToString().ToLowerInvariant()}).",
        };

    /// <summary>Whether a package is installed.</summary>
    public static bool IsThere(SystemPackage package) => package switch
    {
        SystemPackage.Chromium => Browser is not null,
        SystemPackage.DockerCompose => Find("docker-compose") is not null,
        SystemPackage.KubeApiServer => Find("kube-apiserver") is not null && Find("kubeadm") is not null,
        SystemPackage.Etcd => HasEtcd34() && Find("etcdctl") is not null && File.Exists(Python),
        SystemPackage.Etcd3Gateway => HasModule("etcd3gw") && HasModule("oslotest"),
        SystemPackage.Mount => CanMount.Value,
        SystemPackage.Patroni => HasModule("patroni") && HasModule("etcd") && PostgresFolder is not null && Find("etcdctl") is not null,
        SystemPackage.PgBouncer => File.Exists(PgBouncer),
        SystemPackage.PostgreSql => PostgresFolder is not null,
        SystemPackage.PowerShell => OperatingSystem.IsLinux() && Find("pwsh") is not null,
        SystemPackage.Qemu => Find(Qemu) is not null && Directory.Exists(Arm64Libraries),
        SystemPackage.Wine => Directory.Exists(Path.Combine(Cache, "wine/prefix")),
        _ => Find(package.ToString().ToLowerInvariant()) is not null,
    };

    /// <summary>Finds a program on the PATH.</summary>
    public static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    private static bool HasEtcd34() =>
        Find("etcd") is not null && FinishedProgram.Run(new ProcessStartInfo("etcd", "--version")).Output.Contains("etcd Version: 3.4.");

    private static bool HasModule(string name) => Directory.Exists($"/usr/lib/python3/dist-packages/{name}");
}

/// <summary>A fact that is skipped if a package is not installed.</summary>
public sealed class FactWithAttribute : FactAttribute
{
    public FactWithAttribute(params SystemPackage[] packages) =>
        Skip = packages.Select(SystemPackages.WhySkipped).FirstOrDefault(reason => reason is not null);
}

/// <summary>A theory that is skipped if a package is not installed.</summary>
public sealed class TheoryWithAttribute : TheoryAttribute
{
    public TheoryWithAttribute(params SystemPackage[] packages) =>
        Skip = packages.Select(SystemPackages.WhySkipped).FirstOrDefault(reason => reason is not null);
}
