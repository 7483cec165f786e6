using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Decisions;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Replicas;

namespace AkkaRaft.Sharding.Node;

/// <summary>Passes each group's messages to its replica or its client on this node, and the replicas' reports to the core.</summary>
internal sealed class ReplicaRouter(
    NodeSetup setup, NodeCore core, ReplicaActors replicas, PeerNodes peers, Outbox outbox, RegionClient client)
{
    /// <inheritdoc cref="LinkActor.Deliver" />
    public void Deliver(NodeId from, int group, object message)
    {
        if (message is PeerMessage { LatestFormat: OlderNodes.Unnamed } unnamed)
        {
            peers.Older.OnReplicaMessage(unnamed.Version);
        }

        var local = core.Replicas.Of(group);
        switch (message)
        {
            case PeerMessage { Version: < ClusterFormat.Base }:
                // The node reports the sender once, for all its groups.
                break;
            case PeerMessage { Message: TimeoutNow } when core.IsStopping:
                // The leader began this transfer before it knew of the stop. It gives up after an election timeout.
                break;
            case PeerMessage or ReportMessage when local is not null:
                replicas.Tell(local, message);
                core.OnHeard(local, from);
                break;
            case Answers or StatusAnswer:
                client.OnAnswer(from, group, message);
                break;
            case ClientMessage or ServerRequest:
                Serve(new Recipient(from), group, message);
                break;
        }
    }

    /// <summary>Passes a client's message to the replica of a group, or rejects its requests if there is none.</summary>
    public void Serve(Recipient caller, int group, object message)
    {
        var local = core.Replicas.Of(group);
        if (replicas.Of(local) is { } replica)
        {
            core.OnRequest(local!);

            // The supervisor answers for a server that is waiting for its disk.
            var receiver = message is GetStatus ? replica.Supervisor : replica.Server ?? replica.Supervisor;
            receiver.Tell(message, replica.RefOf(caller));
        }
        else if (message is ClientMessage { Receipt: 0 } requests)
        {
            var absent = FailureAnswer.Rejected(Term.Zero, RejectionReason.NotAMember);
            var answers = requests.Requests.Select(request => absent with { Id = request.Id });
            var reply = new Answers(setup.Self.Name, Term.Zero, [.. answers, .. requests.Overdue.Select(id => new LostAnswer(id))]);
            outbox.Add(caller, group, reply with { MaxRequestBytes = setup.Settings.MaxAnswerBytes });
        }
    }

    public void OnReplicaChanged(ReplicaChanged changed)
    {
        core.OnReport(changed.Replica, changed.State);
        client.OnReplicaChanged(changed.Replica);
    }

    public void OnTurnWanted(TurnWanted wanted)
    {
        if (replicas.Of(wanted.Replica) is { } replica)
        {
            replica.HeldBack = wanted.Timeout;
            core.OnTimeoutHeldBack(wanted.Replica);
        }
    }

    public static void OnReplicaRefused(ReplicaRefused refused)
    {
        refused.Replica.Refusal = refused.Status;
        refused.Replica.IsDamaged = refused.IsDamaged;
    }
}
