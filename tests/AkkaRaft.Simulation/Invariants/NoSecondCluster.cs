using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>
/// Founders with an outdated list of members form a second cluster only if no other member reaches them for an election timeout. Each
/// founder of that cluster stops when one does.
/// </summary>
internal sealed class NoSecondCluster : Invariant
{
    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        // A server that is finishing its graceful shutdown ignores messages, and no longer serves clients.
        if (input is MessageReceived received && server.Core is not { StopPhase: >= StopPhase.Finishing })
        {
            Note(server, received);
        }

        Require(!(server.HasMetOlderHistory && server.IsLeader), server, $"it leads a second cluster that has met the first");
    }

    /// <summary>A server has begun a history, in a step that <see cref="AfterStep"/> has not seen yet.</summary>
    public void OnBegun(SimulatedServer founder, RaftInput input)
    {
        if (input is MessageReceived received)
        {
            Note(founder, received);
        }

        Require(founder.KnownToHaveData.Count == 0, founder, $"it begins a history after a message from a server with data");
        var listened = founder.LocalTime - founder.LocalStartTime;
        var hasWorkingCluster = World.Leader is { } leader && leader.Log.Configuration.IsMember(founder.Id);
        Require(
            !hasWorkingCluster || listened >= founder.Options.ListenBeforeForming,
            founder,
            $"it begins a history {listened.TotalMilliseconds} ms after its start, although it is a member of a cluster with a leader");
    }

    private void Note(SimulatedServer server, MessageReceived received)
    {
        var sender = received.Message.From;
        if (received.Message is JoinRequest)
        {
            server.KnownToHaveData.Remove(sender);
            return;
        }

        if (received.Message is JoinReply || received.History == 0)
        {
            return;
        }

        if (server.Change.History == 0)
        {
            server.KnownToHaveData.Add(sender);
        }
        else if (History.IsSecond && received.History < server.Change.History && server.Log.Configuration is { Voters.IsEmpty: false } members)
        {
            var wasLeftOut = !members.IsMember(sender) && !Ledger.Initial.IsVoter(sender);
            server.HasMetOlderHistory |= wasLeftOut && Ledger.Initial.IsVoter(server.Id);
        }
    }
}
