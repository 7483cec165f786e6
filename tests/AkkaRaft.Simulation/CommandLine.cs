using System.Collections.Concurrent;
using System.Globalization;
using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>What the program is asked to do.</summary>
internal sealed record CommandLine
{
    public const string Usage = """
        Simulates whole clusters from a seed. A run ends where an invariant breaks.

          --seed N             one run of this seed; prints its last steps if it fails
          --seeds N            as many runs, from seed 1 on; lists all seeds that fail
          --minutes N          runs until so much time of the wall clock is over
          --scenario NAME      one scripted scenario; `list` names them
          --search NAMES       visits every state of these small cases: `quick`, `all`, or names with commas between them
          --mutations          checks the recorded seed of each deliberate bug, and records a new one if it no longer finds it

          --regions            with --seed, --seeds or --minutes: simulates a region whose replicas move, instead of a single group
          --region-fault NAME  with --regions: leaves out one of its rules

          --max-states N       with --search: a case with more states fails (12000000)
          --first N            the first seed of --seeds and --minutes (1)
          --threads N          runs at the same time (one for each core)
          --seconds S          virtual seconds of faults in a run (60)
          --servers N          3, 4, 5 or 7 servers (drawn by the seed)
          --only-faults 1,7    of the run's faults only these (`none` for none)
          --favor A,B          half of the faults are of these kinds, for example Restore,OtherDisk
          --mutation NAME      runs a copy of the core that has this deliberate bug
          --acts               timers, events and failing commands in each run (a third of the runs)
          --trace N            prints the last N steps in any case
          --hash               with --seeds: prints the hash of each seed's trace, and one over all of them
          --shrink             looks for a shorter run that still fails
          --timeline FILE      where a history that is not linearizable is drawn (artifacts/history.html)

        Exit codes: 0 nothing found, 1 an invariant broke, 2 wrong use.
        """;

    public ulong? Seed { get; private init; }

    public int? Seeds { get; private init; }

    public double? Minutes { get; private init; }

    public string? Scenario { get; private init; }

    public string? Search { get; private init; }

    public int MaxStates { get; private init; } = ModelChecker.DefaultMaxStates;

    /// <summary>Where a history that is not linearizable is drawn.</summary>
    public string Timeline { get; private init; } = "artifacts/history.html";

    public bool Mutations { get; private init; }

    public bool Regions { get; private init; }

    public RegionMutation RegionMutation { get; private init; }

    public ulong First { get; private init; } = 1;

    public int Threads { get; private init; } = Environment.ProcessorCount;

    public int? TraceLines { get; private init; }

    public bool Shrink { get; private init; }

    public bool Hash { get; private init; }

    public RunSettings Run { get; private init; } = new() { Seed = 0 };

    public static CommandLine Parse(string[] arguments)
    {
        var line = new CommandLine();
        for (var i = 0; i < arguments.Length; i++)
        {
            var name = arguments[i];
            string Value() => ++i < arguments.Length ? arguments[i] : throw new ArgumentException($"{name} needs a value.");
            line = name switch
            {
                "--seed" => line with { Seed = (ulong)Whole(name, Value()) },
                "--seeds" => line with { Seeds = (int)Whole(name, Value()) },
                "--minutes" => line with { Minutes = Number(name, Value()) },
                "--scenario" => line with { Scenario = Value() },
                "--search" => line with { Search = Value() },
                "--max-states" => line with { MaxStates = (int)Whole(name, Value()) },
                "--mutations" => line with { Mutations = true },
                "--regions" => line with { Regions = true },
                "--region-fault" => line with { RegionMutation = ParseMutation<RegionMutation>(Value()) },
                "--first" => line with { First = (ulong)Whole(name, Value()) },
                "--threads" => line with { Threads = ThreadCount(Value()) },
                "--seconds" => line with { Run = line.Run with { SafetyTime = (long)(Number(name, Value()) * Duration.Second) } },
                "--servers" => line with { Run = line.Run with { Servers = Servers(Value()) } },
                "--only-faults" => line with { Run = line.Run with { OnlyFaults = Faults(Value()) } },
                "--favor" => line with { Run = line.Run with { Favored = [.. Value().Split(',').Select(ParseKind)] } },
                "--mutation" => line with { Run = line.Run with { Mutation = ParseMutation<CoreMutation>(Value()) } },
                "--trace" => line with { TraceLines = (int)Whole(name, Value()) },
                "--timeline" => line with { Timeline = Value() },
                "--acts" => line with { Run = line.Run with { Acts = true } },
                "--shrink" => line with { Shrink = true },
                "--hash" => line with { Hash = true },
                _ => throw new ArgumentException($"Unknown option {name}."),
            };
        }

        return line;
    }

    /// <summary>Hands out one item at a time, because some seeds take much longer than others.</summary>
    public ParallelQuery<T> InParallel<T>(IEnumerable<T> items) => Partitioner.Create(items, EnumerablePartitionerOptions.NoBuffering)
        .AsParallel().AsOrdered().WithDegreeOfParallelism(Threads).WithMergeOptions(ParallelMergeOptions.NotBuffered);

    private static int ThreadCount(string value) => Whole("--threads", value) is var count and >= 1 and <= 512
        ? (int)count
        : throw new ArgumentException("--threads takes a number from 1 to 512.");

    private static long Whole(string name, string value) =>
        long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new ArgumentException($"{name} needs an integer, not '{value}'.");

    private static double Number(string name, string value) =>
        double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new ArgumentException($"{name} needs a number, not '{value}'.");

    private static int Servers(string value) =>
        value is "3" or "4" or "5" or "7"
            ? int.Parse(value, CultureInfo.InvariantCulture)
            : throw new ArgumentException("--servers takes 3, 4, 5 or 7.");

    private static SortedSet<int> Faults(string value) =>
        value == "none" ? [] : [.. value.Split(',').Select(number => (int)Whole("--only-faults", number))];

    private static FaultKind ParseKind(string value) =>
        Enum.TryParse<FaultKind>(value, ignoreCase: true, out var kind)
            ? kind
            : throw new ArgumentException($"There is no fault '{value}'; there are {string.Join(", ", Enum.GetNames<FaultKind>())}.");

    private static T ParseMutation<T>(string value) where T : struct, Enum =>
        Enum.TryParse<T>(value, ignoreCase: true, out var fault)
            ? fault
            : throw new ArgumentException($"There is no mutation '{value}'; there are {string.Join(", ", Enum.GetNames<T>())}.");
}
