using AkkaRaft.Node.Observer;

namespace AkkaRaft.Node.Dashboard;

/// <summary>What the dashboard knows about a node at one moment.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="State">The state of its process.</param>
/// <param name="LastSeen">Its server's last report, which may be from an earlier process.</param>
/// <param name="Reason">Why it has ended or is down.</param>
internal sealed record NodeFacts(string Name, NodeState State, ServerView? LastSeen = null, string? Reason = null)
{
    /// <summary>The server's state, or null unless that is current.</summary>
    public ServerView? Server => State == NodeState.Running ? LastSeen : null;
}

/// <summary>The state of a node's process, and whether its server answers.</summary>
internal enum NodeState
{
    /// <summary>The process runs, and its server has not answered yet.</summary>
    Starting,

    Running,

    /// <summary>The process runs, and its server has stopped answering.</summary>
    Silent,

    /// <summary>The process runs, and says that its server has failed.</summary>
    Down,

    Paused,

    /// <summary>The dashboard has killed the process.</summary>
    Killed,

    /// <summary>The process has ended in any other way.</summary>
    Ended,
}
