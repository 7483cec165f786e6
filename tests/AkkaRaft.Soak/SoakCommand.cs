using System.CommandLine;
using System.Runtime.InteropServices;
using AkkaRaft.Soak.Faults;
using AkkaRaft.Soak.Subjects;
using AkkaRaft.Testing;

namespace AkkaRaft.Soak;

/// <summary>The command line of the soak test.</summary>
internal static class SoakCommand
{
    private const int Passed = 0;
    private const int Failed = 1;
    private const int WrongUse = 2;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var subject = new Option<SubjectKind>("--subject") { Description = "What the nodes run.", Required = true };
        var minutes = new Option<double>("--minutes") { Description = "For how long faults begin.", DefaultValueFactory = _ => 10 };
        var seed = new Option<int?>("--seed") { Description = "Chooses the setup and the faults. Without it, a fresh one is drawn." };
        var nodes = new Option<int>("--nodes") { Description = "How many nodes form the cluster." };
        var groups = new Option<int>("--groups") { Description = "How many groups a region has." };
        var faults = new Option<string[]>("--faults") { Description = "Use only these faults, in this order and each at least once." };
        var folder = new Option<string>("--report") { Description = "An empty folder for the report. Default: under artifacts/soak." };
        nodes.DefaultValueFactory = _ => SoakOptions.DefaultNodes;
        groups.DefaultValueFactory = _ => SoakOptions.DefaultGroups;
        faults.AllowMultipleArgumentsPerToken = true;
        faults.HelpName = "FAULT";
        faults.Description += $" They are: {string.Join(", ", Nemesis.Names)}.";
        var command = new RootCommand("Runs a cluster of processes under mixed faults, and checks what its clients are told.")
        {
            subject, minutes, seed, nodes, groups, faults, folder, NodeHostCommand.Create(),
        };
        command.SetAction(parsed =>
        {
            var options = new SoakOptions(parsed.GetValue(subject), parsed.GetValue(seed) ?? SoakOptions.FreshSeed())
            {
                Time = TimeSpan.FromMinutes(parsed.GetValue(minutes)),
                Nodes = parsed.GetValue(nodes),
                Groups = parsed.GetValue(groups),
                Faults = parsed.GetValue(faults) ?? [],
            };
            return RunAsync(options, parsed.GetValue(folder) ?? SoakRun.FolderFor(options, "artifacts"));
        });
        var line = command.Parse(arguments);
        var exitCode = await line.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
        return line.Errors.Count > 0 ? WrongUse : exitCode;
    }

    /// <summary>Returns why a run cannot begin, or null.</summary>
    public static string? MistakeIn(SoakOptions options, string folder)
    {
        if (options.Faults.Except(Nemesis.Names).FirstOrDefault() is { } unknown)
        {
            return $"There is no fault '{unknown}'. Choose among: {string.Join(", ", Nemesis.Names)}.";
        }

        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
        {
            return $"{folder} is not empty. Pass another folder to --report.";
        }

        var slowsDisks = options.Faults.Count == 0 || SlowDisks.All.Any(fault => options.Faults.Contains(fault.Name));
        if (slowsDisks && OperatingSystem.IsLinux() && SlowSyncs.WhyUnavailable() is { } obstacle)
        {
            return $"{obstacle} Or list other faults with --faults.";
        }

        return options switch
        {
            { Nodes: < MemberFaults.FewestNodes or > MemberFaults.MostNodes } =>
                $"--nodes must be from {MemberFaults.FewestNodes} to {MemberFaults.MostNodes}.",
            { Groups: < 1 } => "--groups must be 1 or more.",
            { Seed: < 0 } => "--seed must be 0 or more.",
            { Time.Ticks: < 0 } => "--minutes must be 0 or more.",
            _ => OperatingSystem.IsLinux() ? null : "The soak test needs Linux, because it uses signals and /proc.",
        };
    }

    private static async Task<int> RunAsync(SoakOptions options, string folder)
    {
        if (MistakeIn(options, folder) is { } mistake)
        {
            Console.Error.WriteLine(mistake);
            return WrongUse;
        }

        using var stop = new CancellationTokenSource();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, StopEarly);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, StopEarly);
        var failure = await new SoakRun(options, folder, Console.WriteLine).RunAsync(stop.Token);
        return failure is null ? Passed : Failed;

        void StopEarly(PosixSignalContext context)
        {
            // A second signal ends the process.
            context.Cancel = !stop.IsCancellationRequested;
            Console.WriteLine("Stopping after this fault. The verdict follows, unless you send the signal again.");
            stop.Cancel();
        }
    }
}
