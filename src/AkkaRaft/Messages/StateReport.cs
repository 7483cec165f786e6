using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Messages;

/// <summary>A message about the health of a state machine, this server's or a peer's.</summary>
internal interface IMonitorMessage;

/// <summary>A member's report on its state machine. Indexes are comparable only within one history.</summary>
internal sealed record StateReport(
    Forwarding Route, long History, LogIndex LastApplied, LogIndex FailedAt, int LatestRulesVersion, IReadOnlyList<StateDigest> Digests,
    bool WantsReply)
    : IRaftWireMessage, IMonitorMessage, IDeadLetterSuppression
{
    /// <summary>The sender's token for its members. Empty if the state machine has no users. Never log it.</summary>
    public string Token { get; init; } = "";

    public LogIndex CommitIndex { get; init; }

    /// <summary>Set if the sender could continue without the entry at which it has failed.</summary>
    public FailureWitness? Witness { get; init; }
}

internal sealed record StateDigest(LogIndex Index, string Value) : IMonitorMessage;
