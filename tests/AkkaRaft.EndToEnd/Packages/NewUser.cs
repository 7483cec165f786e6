using System.Text.RegularExpressions;
using System.Xml.Linq;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Packages;

/// <summary>A user with an untagged clone and a new home folder, so that global tools, sources and caches stay in the test.</summary>
internal sealed class NewUser : IDisposable
{
    /// <summary>The longest command builds all packages.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(7);

    private readonly TemporaryFolder _folder = new();

    public string Home => _folder.Path;

    public string Clone => Path.Combine(Home, "AkkaRaft");

    public string Tools => Path.Combine(Home, ".dotnet", "tools");

    /// <summary>The shell commands that a page prints, block by block.</summary>
    public static string[] CommandsIn(string page) =>
        [.. Regex.Matches(ReadmeProgram.Read(page), "^```sh\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)
            .Select(block => block.Groups[1].Value)];

    /// <summary>A real clone would lack the changes that are not committed yet, and might have a tag.</summary>
    public async Task CloneAsync()
    {
        WriteNuGetConfig();
        var listed = await CommandLineRun.RunOtherAsync(
            "git", "-C", Checkout.Root, "ls-files", "-z", "--cached", "--others", "--exclude-standard");
        foreach (var name in listed.AssertSucceeded().Split('\0').Where(name => File.Exists(Path.Combine(Checkout.Root, name))))
        {
            var copy = Path.Combine(Clone, name);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(Path.Combine(Checkout.Root, name), copy);
        }

        await RunAsync(Clone, "git init --quiet; git add --all");
        await CommitAsync();
    }

    public Task CommitAsync() =>
        RunAsync(Clone, "git -c user.name=Ann -c user.email=ann@example.com commit --quiet --allow-empty --message Change");

    /// <summary>Runs commands in a shell, fails at the first that fails, and returns their output.</summary>
    public async Task<string> RunAsync(string folder, string commands)
    {
        using var shell = Start(folder, $"exec 2>&1\n{commands}");
        var exitCode = await shell.ExitCodeAsync(Timeout);
        Assert.True(exitCode == 0, $"These commands ended with {exitCode}:\n{commands}\n{shell.Output}");
        return shell.Output;
    }

    /// <summary>Starts commands in a shell.</summary>
    public RunningProgram Start(string folder, string commands)
    {
        string[] environment =
        [
            "--unset=NUGET_PACKAGES", $"HOME={Home}", $"DOTNET_CLI_HOME={Home}",
            $"PATH={Tools}:{Environment.GetEnvironmentVariable("PATH")}",
            "DOTNET_CLI_TELEMETRY_OPTOUT=1", "DOTNET_NOLOGO=1",

            // Idle build nodes would keep the output open.
            "MSBUILDDISABLENODEREUSE=1",
        ];
        return new RunningProgram(folder, ["env", .. environment, "sh", "-ec", commands]) { KillsDescendants = true };
    }

    /// <summary>The user has this machine's sources, and reads the third-party packages from its cache.</summary>
    public void WriteNuGetConfig()
    {
        var realNuGet = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget");
        var cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? Path.Combine(realNuGet, "packages");
        var config = XElement.Load(Path.Combine(realNuGet, "NuGet", "NuGet.Config"));

        // A developer may have followed the guide on this machine.
        config.Descendants("add").Where(source => source.Attribute("key")?.Value == "akkaraft").Remove();
        var known = new XElement("add", new XAttribute("key", "known"), new XAttribute("value", cache));
        config.Add(new XElement("fallbackPackageFolders", known));
        config.Save(Path.Combine(Directory.CreateDirectory(Path.Combine(Home, ".nuget", "NuGet")).FullName, "NuGet.Config"));
    }

    public void Dispose() => _folder.Dispose();
}
