using System.Diagnostics;
using System.Formats.Tar;
using AkkaRaft.Benchmarks.WarmUp;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.LargeState;

/// <summary>One version of AkkaRaft, published as a user would publish it. Each program is built when it is first needed.</summary>
/// <param name="label">Its name in tables.</param>
/// <param name="source">The root of its sources.</param>
/// <param name="output">The folder for its programs.</param>
/// <param name="reusesPrograms">Whether the programs of earlier runs are still valid, which is true for a commit.</param>
internal sealed class Build(string label, string source, string output, bool reusesPrograms)
{
    private const string PublishedMark = ".published";
    private const string HostProject = "tests/AkkaRaft.Benchmarks.TypedHost";

    public string Label => label;

    /// <summary>The program <c>akkaraft</c>.</summary>
    public string Node => field ??= Publish("src/AkkaRaft.Node", "node", "AkkaRaft.Node");

    /// <summary>The typed host, with default settings.</summary>
    public string Host => field ??= Publish(HostProject, "host", "AkkaRaft.Benchmarks.TypedHost");

    /// <summary>The host that <c>dotnet new akkaraft</c> creates from the packages of this version.</summary>
    public string TemplateHost => field ??= Produce("template", TemplateProject.Name, folder => TemplateProject.Publish(source, folder));

    public static Build OfCheckout(string folder) => new("this", Repository.Root, Path.Combine(folder, "this"), reusesPrograms: false);

    /// <summary>Unpacks a commit of this repository, and adds the typed host, so that both sides take the same orders.</summary>
    public static Build OfCommit(string commit, string folder)
    {
        var output = Directory.CreateDirectory(Path.Combine(folder, commit)).FullName;
        var source = Path.Combine(output, "source");
        if (!Directory.Exists(source))
        {
            var archive = Path.Combine(output, "source.tar");
            Run("git", Repository.Root, ["archive", "--output", archive, commit]);
            TarFile.ExtractToDirectory(archive, Directory.CreateDirectory(source).FullName, overwriteFiles: false);
            File.Delete(archive);
        }

        var copies = Directory.CreateDirectory(Path.Combine(source, HostProject)).FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(Repository.Root, HostProject)))
        {
            var copy = Path.Combine(copies, Path.GetFileName(file));
            if (!File.Exists(copy) || File.ReadAllText(copy) != File.ReadAllText(file))
            {
                Array.ForEach(Directory.GetFiles(output, $"*{PublishedMark}"), File.Delete);
                File.WriteAllText(copy, File.ReadAllText(file));
            }
        }

        return new Build(commit, source, output, reusesPrograms: true);
    }

    /// <summary>Runs a program to its end, and returns its standard output.</summary>
    public static string Run(string program, string directory, IEnumerable<string> arguments)
    {
        var run = FinishedProgram.Run(new ProcessStartInfo(program, arguments) { WorkingDirectory = directory }, Worker.Timeout);
        return run.ExitCode == 0
            ? run.Output
            : throw new BenchmarkException(
                $"{program} {string.Join(' ', arguments)} failed with exit code {run.ExitCode}. {run.Output}{run.Error}");
    }

    private string Publish(string project, string name, string program) =>
        Produce(name, program, folder => Run("dotnet", source, ["publish", project, "-c", "Release", "-o", folder]));

    private string Produce(string name, string program, Action<string> publishTo)
    {
        var folder = Path.Combine(output, name);
        var mark = $"{folder}{PublishedMark}";
        if (!reusesPrograms || !File.Exists(mark))
        {
            Console.WriteLine($"Publishing {program} of {label} to {folder} ...");
            publishTo(folder);
            File.WriteAllText(mark, "");
        }

        return Path.Combine(folder, program);
    }
}
