using System.Xml.Linq;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Packages;

/// <summary>
/// What a new user has after the commands of hosts.md: the packages in a folder, the tool and the guide's counter. The samples are
/// then built from those packages, as projects of their own.
/// </summary>
public sealed class PackageFeed : IAsyncLifetime, IDisposable
{
    internal const string SetupPage = "docs/guide/hosts.md";
    internal const string UserHost = "UserHost";

    private static readonly string[] Samples = ["Bank", "LeaseMajority", UserHost];

    /// <summary>The files of the first pack.</summary>
    public IReadOnlyList<string> Files { get; private set; } = [];

    internal NewUser User { get; } = new();

    internal string BuildOutput { get; private set; } = "";

    /// <summary>The first port of the sample LeaseMajority, which has three in a row.</summary>
    internal int LeaseMajorityPort { get; } = Ports.Row(3);

    /// <summary>The folder of the guide's project.</summary>
    internal string Counter => Path.Combine(User.Home, "Counter");

    /// <summary>The program, as installed by the tool package.</summary>
    internal string Tool => Path.Combine(User.Tools, "akkaraft");

    /// <summary>The first port of the guide's counter, which has three in a row.</summary>
    private int CounterPort { get; } = Ports.Row(3);

    /// <summary>A new folder to run something in.</summary>
    internal string NewFolder(string name) => Directory.CreateDirectory(Path.Combine(User.Home, "run", name)).FullName;

    /// <summary>The assembly of a sample, or of the counter.</summary>
    internal string Sample(string name) => Path.Combine(User.Home, name, "bin", "Debug", "net10.0", $"{name}.dll");

    /// <summary>A command from the text of hosts.md.</summary>
    internal string Printed(string command)
    {
        Assert.Contains($"`{command}`", ReadmeProgram.Read(SetupPage));
        return WithFreePorts(command);
    }

    /// <summary>Follows hosts.md, and builds the samples.</summary>
    public async Task InitializeAsync()
    {
        await User.CloneAsync();
        await User.RunAsync(User.Clone, Tutorial.CommandsIn(1)[0] + NewUser.CommandsIn(SetupPage)[0]);
        Files = Directory.GetFiles(Path.Combine(User.Clone, "packages"), "*.nupkg");
        var program = ReadmeProgram.BlockWith("csharp", "builder.Build()");
        await File.WriteAllTextAsync(Path.Combine(Counter, "Program.cs"), WithFreePorts(program));
        BuildOutput = await User.RunAsync(Counter, Printed("dotnet build"));

        Array.ForEach(Samples, WriteProject);
        var projects = Samples.Select(sample => new XElement("Project", new XAttribute("Path", $"{sample}/{sample}.csproj")));
        new XElement("Solution", projects).Save(Path.Combine(User.Home, "samples.slnx"));
        BuildOutput += '\n' + await User.RunAsync(User.Home, "dotnet build samples.slnx -v quiet");
    }

    /// <inheritdoc />
    public Task DisposeAsync() => Task.CompletedTask;

    /// <inheritdoc />
    public void Dispose() => User.Dispose();

    /// <summary>The guide's ports may be taken. Nothing else is changed.</summary>
    private string WithFreePorts(string printed) => printed.Replace(":500", $":{CounterPort / 10}");

    /// <summary>Writes a sample as a user would have it, with package references instead of references into the repository.</summary>
    private void WriteProject(string sample)
    {
        var root = ReadmeProgram.RepositoryRoot();
        var source = Path.Combine(root, sample == UserHost ? "tests" : "samples", sample);
        var target = Directory.CreateDirectory(Path.Combine(User.Home, sample)).FullName;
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
            reference.ReplaceWith(new XElement("PackageReference", new XAttribute("Include", name), new XAttribute("Version", "*-*")));
        }

        project.Save(Path.Combine(target, $"{sample}.csproj"));

        // The sample's ports may be taken.
        foreach (var file in Directory.GetFiles(source, "*.cs"))
        {
            File.WriteAllText(Path.Combine(target, Path.GetFileName(file)), File.ReadAllText(file).Replace("610", $"{LeaseMajorityPort / 10}"));
        }
    }
}
