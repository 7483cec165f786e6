using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Hosting;

/// <summary>Runs at <c>/user/raft</c> if all state machines of the host are named, and tells callers where they are.</summary>
internal sealed class NoDefaultServer : ReceiveActor
{
    public NoDefaultServer(StateMachineList list)
    {
        var paths = string.Join(", ", list.Items.Select(item => item.Path));
        var why = $"This host has no default state machine. Send the request to one of {paths}.";
        var rejected = new Raft.Rejected(RejectionReason.WrongCluster, why, RequestDiagnostics.None);
        Receive<ListStateMachines>(_ => Sender.Tell(list));
        Receive<Raft.Request>(request => Sender.Tell(rejected with { CorrelationId = request.CorrelationId }));
        Receive<AskMessage>(request => Sender.Tell(rejected with { CorrelationId = request.CorrelationId }));
    }
}
