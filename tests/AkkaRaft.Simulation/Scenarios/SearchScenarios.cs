namespace AkkaRaft.Simulation;

/// <summary>Paths that the model checker has printed. <c>n1>n2</c> delivers the next message from n1 to n2.</summary>
internal static class SearchScenarios
{
    public static IEnumerable<Scenario> All =>
    [
    ];

    public static Scenario Path(string name, string searchCase, params string[] moves) =>
        new(name, script => ModelChecker.Replay(SearchCases.Named(searchCase), script, moves));
}
