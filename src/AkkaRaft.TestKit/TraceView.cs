namespace AkkaRaft.TestKit;

/// <summary>Which events of a <see cref="ClusterTrace"/> to show.</summary>
public enum TraceView
{
    /// <summary>Everything but the heartbeats that arrived.</summary>
    All,

    /// <summary>
    /// Commands, queries, results, events and exceptions, and new leaders and crashes. It leaves out Raft's own messages and
    /// decisions, and shows an entry only on the first server that applies it.
    /// </summary>
    Application,
}
