using Akka.Actor;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.TestKit.Time;

namespace AkkaRaft.TestKit;

/// <summary>
/// Makes a state machine seem to hang at its next command. Really blocking it would block all actors, so this keeps that command and all
/// later messages out of its mailbox.
/// </summary>
internal sealed class StateMachineHold
{
    private readonly Queue<SeededDispatcher.Delivery> _held = [];
    private IActorRef? _stateMachine;

    public bool TryHold(SeededDispatcher.Delivery delivery, string supervisor)
    {
        if (delivery.Message is EntryBatch batch && delivery.Receiver.Path.Elements.Contains(supervisor) && batch.Entries.Any(CallsApply))
        {
            _stateMachine = delivery.Receiver;
        }

        if (!delivery.Receiver.Equals(_stateMachine))
        {
            return false;
        }

        _held.Enqueue(delivery);
        return true;
    }

    public void Release()
    {
        while (_held.TryDequeue(out var delivery))
        {
            delivery.Deliver();
        }
    }

    private static bool CallsApply(LogEntry entry) => entry.Payload is Command or SessionCommand or FireTimer;
}
