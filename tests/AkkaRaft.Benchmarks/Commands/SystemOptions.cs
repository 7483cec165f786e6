using System.CommandLine;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Reports;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>The options that say which systems are measured, where their data goes and where the figures go.</summary>
internal sealed class SystemOptions
{
    private const string OwnLabel = "akkaraft";

    private readonly Option<string[]> _programs = new("--program")
    {
        Description = "A build of akkaraft to measure, as PATH or LABEL=PATH; may be repeated. Without it: this repository's Release"
            + " build.",
        DefaultValueFactory = _ => [],
    };

    private readonly Option<string[]> _hocon = new("--hocon")
    {
        Description = "A file with HOCON that nodes of akkaraft get on top, as FILE for all, or LABEL=FILE for one system; a label"
            + " without a program makes another system of the first program. May be repeated.",
        DefaultValueFactory = _ => [],
    };

    private readonly Option<string[]> _scraped = new("--scraped")
    {
        Description = "The label of another system of the first program, whose nodes serve their metrics and are scraped once a second."
            + " May be repeated.",
        DefaultValueFactory = _ => [],
    };

    private readonly Option<bool> _withoutEtcd = new("--without-etcd") { Description = "Measure AkkaRaft alone." };

    private readonly Option<string> _etcd = new("--etcd")
    {
        Description = "The program etcd.",
        DefaultValueFactory = _ => "etcd",
    };

    private readonly Option<string?> _directory = new("--directory")
    {
        Description = "The folder for the nodes' data, on the disk to be measured; each cluster removes its own. Without it: the"
            + " temporary files' folder.",
    };

    private readonly Option<string> _output = new("--output", "-o")
    {
        Description = "The folder for the figures.",
        DefaultValueFactory = _ => Path.Combine("artifacts", "benchmarks"),
    };

    public SystemOptions AddTo(Command command)
    {
        foreach (var option in (Option[])[_programs, _hocon, _scraped, _withoutEtcd, _etcd, _directory, _output])
        {
            command.Add(option);
        }

        return this;
    }

    /// <summary>The folder for the figures.</summary>
    public ReportFolder Output(ParseResult parsed) => new(parsed.GetRequiredValue(_output));

    /// <summary>What clusters are started with.</summary>
    public ClusterSettings Settings(ParseResult parsed) => new() { Directory = parsed.GetValue(_directory) };

    /// <summary>The systems, etcd last.</summary>
    /// <exception cref="BenchmarkException">A program is missing.</exception>
    public IReadOnlyList<SystemUnderTest> Systems(ParseResult parsed)
    {
        var programs = parsed.GetRequiredValue(_programs);
        var systems = (programs.Length == 0 ? [OwnBuild()] : programs).Select((text, place) => ToSystem(text, place)).ToList();
        foreach (var (label, file) in parsed.GetRequiredValue(_hocon).Select(Split))
        {
            var hocon = File.Exists(file) ? File.ReadAllText(file) : throw new BenchmarkException($"There is no file {file}.");
            if (label is not null && systems.All(system => system.Label != label))
            {
                systems.Add(systems[0] with { Label = label, Hocon = hocon });
            }
            else
            {
                systems = [.. systems.Select(system => label is null || system.Label == label
                    ? system with { Hocon = $"{system.Hocon}\n{hocon}" }
                    : system)];
            }
        }

        systems.AddRange(parsed.GetRequiredValue(_scraped).Select(label => systems[0] with { Label = label, IsScraped = true }));
        if (!parsed.GetValue(_withoutEtcd))
        {
            systems.Add(new SystemUnderTest(SystemUnderTest.EtcdLabel, SystemKind.Etcd, FindEtcd(parsed.GetRequiredValue(_etcd))));
        }

        return systems.DistinctBy(system => system.Label).Count() == systems.Count
            ? systems
            : throw new BenchmarkException("Two systems have one label: write --program LABEL=PATH.");
    }

    private static SystemUnderTest ToSystem(string text, int place)
    {
        var (label, path) = Split(text);
        return File.Exists(path)
            ? new SystemUnderTest(label ?? (place == 0 ? OwnLabel : $"{OwnLabel}-{place + 1}"), SystemKind.AkkaRaft, Path.GetFullPath(path))
            : throw new BenchmarkException($"There is no program {path}. Build it: dotnet build src/AkkaRaft.Node -c Release");
    }

    private static (string? Label, string Path) Split(string text) =>
        text.Split('=', 2) is [var label, var rest] ? (label, rest) : (null, text);

    private static string OwnBuild() => Path.Combine(Repository.Root, "src", "AkkaRaft.Node", "bin", "Release", "net10.0", "akkaraft");

    public static string FindEtcd(string program) => Find(program)
        ?? throw new BenchmarkException(
            $"There is no program {program}. Install it (Debian: apt-get install etcd-server etcd-client), or measure AkkaRaft alone"
            + " with --without-etcd.");

    /// <summary>Returns the file of a program that is given by its path, or by its name on the PATH.</summary>
    public static string? Find(string program)
    {
        var folders = program.Contains('/') ? [""] : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        return folders.Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
    }
}
