using System.Text.RegularExpressions;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Builds and runs a program from the guide in a separate folder, against this repository.</summary>
internal static partial class ReadmeProgram
{
    private const string Checkout = "../AkkaRaft/";

    /// <summary>The guide's code blocks in the given language, in order.</summary>
    public static IReadOnlyList<string> Blocks(string language) =>
        [.. Block().Matches(Text).Where(block => block.Groups[1].Value == language).Select(block => block.Groups[2].Value)];

    /// <summary>The one code block in the given language that contains the text.</summary>
    public static string BlockWith(string language, string text) =>
        Blocks(language).Single(block => block.Contains(text, StringComparison.Ordinal));

    /// <summary>Builds a program with the guide's project file.</summary>
    /// <param name="folder">The folder to create the project in.</param>
    /// <param name="name">The project's name.</param>
    /// <param name="code">The complete source code.</param>
    /// <param name="library">The project in <c>src</c> that it refers to.</param>
    /// <returns>The program's assembly.</returns>
    public static async Task<string> BuildAsync(TemporaryFolder folder, string name, string code, string library = "AkkaRaft")
    {
        var root = RepositoryRoot();
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        var project = Directory.CreateDirectory(Path.Combine(folder.Path, name)).FullName;
        var file = Path.Combine(project, $"{name}.csproj");
        var text = BlockWith("xml", "<Project").Replace("AkkaRaft/AkkaRaft.csproj", $"{library}/{library}.csproj");
        Assert.Contains(Checkout, text);
        await File.WriteAllTextAsync(file, text.Replace(Checkout, root + "/", StringComparison.Ordinal));
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), code);

        // The libraries are built already; two builds of them at once would write the same files.
        var built = await CommandLineRun.RunInAsync(
            project, "dotnet", "build", file, "-c", configuration, "-m:1", "-nodeReuse:false", "-p:BuildProjectReferences=false");
        Assert.True(built.ExitCode == 0, $"The guide's program does not build:\n{built.Output}");
        return Path.Combine(project, "bin", configuration, "net10.0", $"{name}.dll");
    }

    /// <summary>The assembly of a sample that was built along with the tests.</summary>
    public static string SampleAssembly(string name)
    {
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        return Path.Combine(RepositoryRoot(), "samples", name, "bin", configuration, "net10.0", $"{name}.dll");
    }

    public static string Read(string path) => File.ReadAllText(Path.Combine(RepositoryRoot(), path));

    private static string Text => Read("docs/guide/hosts.md");

    public static string RepositoryRoot() => Testing.Checkout.Root;

    [GeneratedRegex("^```([a-z]+)\r?\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();
}
