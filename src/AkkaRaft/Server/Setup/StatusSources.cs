using AkkaRaft.Core;

namespace AkkaRaft.Server;

/// <summary>
/// Lets the TestKit read a server's status without a message. Each actor leaves a function here while it lives. These functions read the
/// actors' fields, so they may be called only while no actor runs.
/// </summary>
internal sealed class StatusSources
{
    /// <summary>The status of a server that is down.</summary>
    public Func<RaftStatus>? Supervisor { get; set; }

    /// <summary>Returns the status of a running server, or null during the replay.</summary>
    public Func<RaftStatus?>? Server { get; set; }

    /// <summary>Returns how far the journal of the latest server has the same entries as its log.</summary>
    public Func<LogIndex>? DurableIndex { get; set; }

    /// <summary>Adds a fresh digest of the state to a status.</summary>
    public Func<RaftStatus, RaftStatus>? StateMachine { get; set; }
}
