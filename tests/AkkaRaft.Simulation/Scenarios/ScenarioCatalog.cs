using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>All scripted scenarios.</summary>
internal static class ScenarioCatalog
{
    public static IReadOnlyList<Scenario> All { get; } =
        [
            .. ElectionScenarios.All, .. ReplicationScenarios.All, .. ClientScenarios.All, .. OverloadScenario.All,
            .. SessionScenarios.All, .. MembershipScenarios.All, .. DecisionScenarios.All, .. FailedCommandScenarios.All,
            .. SnapshotScenarios.All, .. LeadScenarios.All, .. DiskScenarios.All, .. HistoryScenarios.All, .. SearchScenarios.All,
            .. InnocentScenarios.All, .. DigestScenarios.All, .. ClockScenarios.All,
        ];

    public static Scenario Named(string name) => All.FirstOrDefault(scenario => scenario.Name == name)
        ?? throw new ArgumentException(
            $"There is no scenario '{name}'; there are:{string.Concat(All.Select(each => $"\n  {each.Name}"))}");

    public static string ReplayCommand(string name, ulong seed) =>
        $"dotnet run --project tests/AkkaRaft.Simulation -- --scenario {name} --seed {seed}";

    /// <summary>Plays a scenario with a seed; null if all is as it must be.</summary>
    public static InvariantBrokenException? Play(
        Scenario scenario, ulong seed, Trace? trace = null, CoreMutation mutation = CoreMutation.None)
    {
        try
        {
            scenario.Play(new Script(seed, trace, mutation));
            return null;
        }
        catch (InvariantBrokenException broken)
        {
            return broken;
        }
        catch (Exception unexpected)
        {
            return Run.Unexpected(unexpected);
        }
    }
}
