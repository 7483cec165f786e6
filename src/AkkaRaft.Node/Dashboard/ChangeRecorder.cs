using AkkaRaft.Core;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Adds the changes of nodes and links to the chronicle. Not thread-safe.</summary>
internal sealed class ChangeRecorder(Chronicle chronicle)
{
    /// <summary>The nodes whose pre-vote has a line. They repeat it at each timeout, which would push all other lines out.</summary>
    private readonly HashSet<string> _preVoting = [];

    public void Record(ClusterReach before, ClusterReach now, bool isStopping)
    {
        foreach (var (was, node) in before.Nodes.Zip(now.Nodes))
        {
            if (NodeWords.StateChange(was, node) is { } state)
            {
                chronicle.Add(NodeWords.Sentence(node, state), isError: !isStopping && node.State is NodeState.Ended or NodeState.Down);
            }

            if (NodeWords.RoleChange(was, node) is { } role)
            {
                chronicle.Add(NodeWords.Sentence(node, role));
            }

            RecordPreVote(node);
        }

        foreach (var link in now.Cut.Except(before.Cut))
        {
            chronicle.Add($"The link between {link.One} and {link.Other} is cut.");
        }

        foreach (var link in before.Cut.Except(now.Cut))
        {
            chronicle.Add($"The link between {link.One} and {link.Other} is healed.");
        }
    }

    private void RecordPreVote(NodeFacts node)
    {
        if (node.State == NodeState.Starting || node.Server?.Leader is not null)
        {
            _preVoting.Remove(node.Name);
        }
        else if (node.Server?.Role == RaftRole.PreCandidate && _preVoting.Add(node.Name))
        {
            chronicle.Add(NodeWords.Sentence(node, "has no leader and starts a pre-vote"));
        }
    }
}
