namespace AkkaRaft.Sharding.Decisions;

/// <summary>Collects why the planner holds back, for the status. Many groups usually wait for the same thing.</summary>
internal sealed class PlannerWaits
{
    // The status must fit into a frame.
    private const int MaxLines = 8;
    private const int MaxNamed = 5;

    private readonly OrderedDictionary<string, int> _groupsByReason = [];

    public IReadOnlyList<string> Lines =>
        [.. _groupsByReason.Take(MaxLines).Select(wait => wait.Value == 0 ? wait.Key : $"{Count(wait.Value)}: {wait.Key}")];

    public static string List(IEnumerable<string> texts)
    {
        var all = texts.ToList();
        var named = string.Join("; ", all.Take(MaxNamed));
        return all.Count > MaxNamed ? $"{named}; and {all.Count - MaxNamed} more" : named;
    }

    public void Add(string reason) => _groupsByReason[reason] = 0;

    public void AddGroup(string reason) => _groupsByReason[reason] = _groupsByReason.GetValueOrDefault(reason) + 1;

    private static string Count(int groups) => groups == 1 ? "1 group" : $"{groups} groups";
}
