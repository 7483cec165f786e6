using System.Globalization;
using AkkaRaft.Core;
using AkkaRaft.Node.Dashboard;
using AkkaRaft.Node.Observer;

namespace AkkaRaft.Node.Tests.Dashboard;

/// <summary>Reads the clusters in the tables of the dashboard's tests.</summary>
internal static class Clusters
{
    /// <summary>Builds a cluster of node1, node2 and so on.</summary>
    /// <param name="nodes">
    /// The nodes, separated by commas. Each has a role and a term, and then any of: a state, <c>of=N</c> for its leader, <c>log=N</c> for
    /// its last index, <c>voters=123</c>, <c>old=123</c>, <c>waits=N</c>, <c>hears=N</c>, <c>empty</c> and <c>sick</c>.
    /// </param>
    /// <param name="cut">The cut links, such as <c>12 13</c>.</param>
    public static ClusterReach Of(string nodes, string cut = "")
    {
        var all = nodes.Split(", ");
        var everybody = string.Concat(Enumerable.Range(1, all.Length));
        var links = cut.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(link => Link.Between(Name(link[0]), Name(link[1])));
        return new ClusterReach([.. all.Select((node, i) => NodeOf($"node{i + 1}", node.Split(' '), everybody))], [.. links]);
    }

    private static NodeFacts NodeOf(string name, string[] words, string everybody)
    {
        var role = Enum.Parse<RaftRole>(words[0], ignoreCase: true);
        var leader = role == RaftRole.Leader ? name : Names("of").SingleOrDefault();
        var term = long.Parse(words[1], CultureInfo.InvariantCulture);
        var lastIndex = long.Parse(ValueOf("log") ?? "5", CultureInfo.InvariantCulture);
        var server = new ServerView(role, term, leader, lastIndex, LastTerm: 1, [.. (ValueOf("voters") ?? everybody).Select(Name)])
        {
            History = words.Contains("empty") ? 0 : 7,
            OutgoingVoters = Names("old"),
            Hears = Names("hears"),
            WaitsFor = Names("waits"),
            Problem = words.Contains("sick") ? "is unhealthy: its disk is full" : null,
        };
        var state = Enum.GetValues<NodeState>().Where(each => words.Contains($"{each}", StringComparer.OrdinalIgnoreCase));
        return new NodeFacts(name, state.DefaultIfEmpty(NodeState.Running).Single(), server);

        string? ValueOf(string key) => words.Select(word => word.Split('=')).SingleOrDefault(pair => pair[0] == key)?[1];

        List<string> Names(string key) => [.. (ValueOf(key) ?? "").Select(Name)];
    }

    private static string Name(char number) => $"node{number}";
}
