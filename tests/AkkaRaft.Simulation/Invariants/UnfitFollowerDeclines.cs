using AkkaRaft.Core;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>A follower whose state machine has left an entry waiting for too long does not accept a leadership transfer.</summary>
internal sealed class UnfitFollowerDeclines : Invariant
{
    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        if (input is MessageReceived { Message: TimeoutNow } && server.Core!.Role == RaftRole.Candidate && server.Change.Role == RaftRole.Follower)
        {
            var waited = server.LocalTime - server.EntriesWaitSince;
            Require(waited is null || waited < server.Options.MaxApplyDelay, server, $"it takes over, and its entries have waited {waited}");
        }
    }
}
