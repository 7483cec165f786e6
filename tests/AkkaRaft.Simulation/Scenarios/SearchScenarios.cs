namespace AkkaRaft.Simulation;

/// <summary>Paths that the model checker has printed. <c>n1>n2</c> delivers the next message from n1 to n2.</summary>
internal static class SearchScenarios
{
    public static IEnumerable<Scenario> All =>
    [
        // n1 is silent for an election timeout, and then applies the command at which n2 has thrown. n2 must not have skipped it.
        Path(
            "late-success-of-a-silent-leader-stays", "throws-by-setting",
            "n1 risky command", "n1>n3", "n3>n1", "n1>n2", "n2>n1", "n2 timeout", "n2>n3", "n3>n2",
            "n2>n3", "n3>n2", "n2>n3", "n3>n2", "n2>n1", "n1>n2", "n2>n1", "n1>n2",
            "n2 alarm", "n2>n3", "n3>n2", "n1 apply", "n1 crash"),
    ];

    public static Scenario Path(string name, string searchCase, params string[] moves) =>
        new(name, script => ModelChecker.Replay(SearchCases.Named(searchCase), script, moves));
}
