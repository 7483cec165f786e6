using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>Identifies a run. The seed determines everything that is not set here.</summary>
internal sealed record RunSettings
{
    public required ulong Seed { get; init; }

    /// <summary>How long faults are injected, before the cluster is healed and must make progress.</summary>
    public long SafetyTime { get; init; } = 60 * Duration.Second;

    /// <summary>How many servers; null to draw it.</summary>
    public int? Servers { get; init; }

    /// <summary>The faults of the plan that happen, by number; null for all.</summary>
    public IReadOnlySet<int>? OnlyFaults { get; init; }

    /// <summary>The kinds of which about half of the faults are. If empty, the seed alone chooses.</summary>
    public IReadOnlyList<FaultKind> Favored { get; init; } = [];

    /// <summary>The bug that is deliberately injected into the core.</summary>
    public CoreMutation Mutation { get; init; }

    /// <summary>Whether the run has timers, events and failing commands even if its seed would not choose them.</summary>
    public bool Acts { get; init; }

    /// <summary>The command that repeats the run.</summary>
    public string ReplayCommand
    {
        get
        {
            var seconds = FormattableString.Invariant($"{SafetyTime / (double)Duration.Second:0.###}");
            var command = $"dotnet run --project tests/AkkaRaft.Simulation -- --seed {Seed} --seconds {seconds}";
            command += Servers is { } servers ? $" --servers {servers}" : "";
            command += Acts ? " --acts" : "";
            command += Favored.Count > 0 ? $" --favor {string.Join(',', Favored)}" : "";
            command += Mutation != CoreMutation.None ? $" --mutation {Mutation}" : "";
            return OnlyFaults is null
                ? command
                : $"{command} --only-faults {(OnlyFaults.Count == 0 ? "none" : string.Join(',', OnlyFaults.Order()))}";
        }
    }
}
