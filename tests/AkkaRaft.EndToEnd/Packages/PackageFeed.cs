using System.Xml.Linq;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Packages;

/// <summary>
/// The packages of this build in a folder, and what a user makes of them elsewhere: the samples as projects of their own, and the installed
/// tool.
/// </summary>
public sealed class PackageFeed : IAsyncLifetime, IDisposable
{
    private static readonly string[] Samples = ["Bank", "Counter", "LeaseMajority"];

    /// <summary>No other run has it, so that no package is taken from a cache.</summary>
    private readonly string _version = $"0.1.0-test.{DateTime.UtcNow.Ticks}";
    private readonly TemporaryFolder _folder = new();

    internal static string UserHost => "UserHost";

    internal string BuildOutput { get; private set; } = "";

    private static string Configuration => new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    /// <summary>The packages, as files.</summary>
    public IReadOnlyList<string> Files => Directory.GetFiles(Path.Combine(_folder.Path, "feed"), "*.nupkg");

    /// <summary>The first port of the sample LeaseMajority, which has three in a row.</summary>
    internal int LeaseMajorityPort { get; } = Ports.Row(3);

    /// <summary>The first port of the guide's counter, which has three in a row.</summary>
    internal int CounterPort { get; } = Ports.Row(3);

    /// <summary>The program, as the tool's installation has it.</summary>
    internal string Tool => Path.Combine(_folder.Path, "tools", "akkaraft");

    /// <summary>A new folder to run something in.</summary>
    internal string NewFolder(string name) => Directory.CreateDirectory(Path.Combine(_folder.Path, "run", name)).FullName;

    /// <summary>The assembly of a sample.</summary>
    internal string Sample(string name) => Path.Combine(_folder.Path, name, "bin", "Release", "net10.0", $"{name}.dll");

    /// <summary>Packs, builds the samples against the packages, and installs the tool.</summary>
    public async Task InitializeAsync()
    {
        // The tests have built everything already.
        await RunAsync(
            ReadmeProgram.RepositoryRoot(),
            "pack", "AkkaRaft.sln", "--no-build", "-c", Configuration, "-o", Path.Combine(_folder.Path, "feed"), $"-p:Version={_version}",
            "-v", "quiet", "-nodeReuse:false");
        WriteNuGetConfig();
        foreach (var sample in Samples.Append(UserHost))
        {
            WriteProject(sample);
        }

        _folder.File("samples.slnx", new XElement(
            "Solution",
            Samples.Append(UserHost).Select(sample =>
                new XElement("Project", new XAttribute("Path", $"{sample}/{sample}.csproj")))).ToString());
        var outputs = await Task.WhenAll(
            RunAsync(_folder.Path, "build", "samples.slnx", "-c", "Release", "-v", "quiet", "-nodeReuse:false"),
            RunAsync(_folder.Path, "tool", "install", "AkkaRaft.Tool", "--version", _version, "--tool-path", "tools"));
        BuildOutput = outputs[0];
    }

    /// <inheritdoc />
    public Task DisposeAsync() => Task.CompletedTask;

    /// <inheritdoc />
    public void Dispose() => _folder.Dispose();

    private static async Task<string> RunAsync(string folder, params string[] arguments)
    {
        var run = await ReadmeProgram.RunAsync("dotnet", folder, arguments);
        Assert.True(run.ExitCode == 0, $"dotnet {string.Join(' ', arguments)} ended with {run.ExitCode}:\n{run.Output}{run.Error}");
        return run.Output;
    }

    /// <summary>
    /// Besides the usual registry there is the folder. Packages of others are read where they are; ours go with this folder.
    /// </summary>
    private void WriteNuGetConfig()
    {
        var known = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        _folder.File("nuget.config", new XElement(
            "configuration",
            new XElement("packageSources", Add("built", "feed")),
            new XElement("fallbackPackageFolders", Add("known", known)),
            new XElement("config", Add("globalPackagesFolder", "packages"))).ToString());

        static XElement Add(string key, string value) => new("add", new XAttribute("key", key), new XAttribute("value", value));
    }

    /// <summary>A sample as a user would have it: what it refers to in the repository comes from packages.</summary>
    private void WriteProject(string sample)
    {
        var root = ReadmeProgram.RepositoryRoot();
        var source = Path.Combine(root, sample == UserHost ? "tests" : "samples", sample == "Counter" ? "Bank" : sample);
        var target = Directory.CreateDirectory(Path.Combine(_folder.Path, sample)).FullName;
        var versions = XDocument.Load(Path.Combine(root, "Directory.Packages.props")).Descendants("PackageVersion")
            .ToDictionary(package => package.Attribute("Include")!.Value, package => package.Attribute("Version")!.Value);
        var project = XDocument.Load(Directory.GetFiles(source, "*.csproj").Single());
        project.Root!.Element("PropertyGroup")!.Add(
            new XElement("TargetFramework", "net10.0"), new XElement("ImplicitUsings", "enable"), new XElement("Nullable", "enable"));
        foreach (var package in project.Descendants("PackageReference"))
        {
            package.SetAttributeValue("Version", versions[package.Attribute("Include")!.Value]);
        }

        foreach (var reference in project.Descendants("ProjectReference").ToList())
        {
            var name = Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value);
            reference.ReplaceWith(new XElement("PackageReference", new XAttribute("Include", name), new XAttribute("Version", _version)));
        }

        project.Save(Path.Combine(target, $"{sample}.csproj"));

        // The ports that it has may be taken.
        if (sample == "Counter")
        {
            var printed = ReadmeProgram.BlockWith("csharp", "WithRaft<Counter>");
            File.WriteAllText(Path.Combine(target, "Program.cs"), printed.Replace(":500", $":{CounterPort / 10}"));
            return;
        }

        foreach (var file in Directory.GetFiles(source, "*.cs"))
        {
            File.WriteAllText(Path.Combine(target, Path.GetFileName(file)), File.ReadAllText(file).Replace("610", $"{LeaseMajorityPort / 10}"));
        }
    }
}
