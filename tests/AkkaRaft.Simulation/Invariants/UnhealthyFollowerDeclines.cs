using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>A follower whose state machine has left an entry waiting for too long does not accept a leadership transfer.</summary>
internal sealed class UnhealthyFollowerDeclines : Invariant
{
    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        if (input is MessageReceived { Message: TimeoutNow } && server.Core!.Role == RaftRole.Candidate && server.Change.Role == RaftRole.Follower)
        {
            // A state machine that waits for the decision about a failed command could not apply anything, however fast it is.
            var waited = server.Core.FailedAt == LogIndex.Zero ? server.LocalTime - server.EntriesWaitSince : null;
            Require(waited is null || waited < server.Options.MaxApplyDelay, server, $"it takes over, and its entries have waited {waited}");
        }
    }
}
