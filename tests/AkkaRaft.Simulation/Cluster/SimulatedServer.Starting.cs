using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

// The start check, between recovery and the first step: do other servers remember more than the disk has?
internal sealed partial class SimulatedServer
{
    private StartCheck? _startCheck;

    /// <summary>Identifies its latest start.</summary>
    public long LatestStart => _startCheck?.Start ?? 0;

    /// <summary>Whether it has read its journal, and is asking the others what it has promised.</summary>
    public bool IsAsking { get; private set; }

    /// <summary>Whether its disk was rolled back to an earlier state.</summary>
    public bool IsOlder { get; private set; }

    /// <summary>Whether it is stopped permanently if it is about to vote or campaign before the rollback is detected.</summary>
    public bool StopsBeforeItVotes { get; set; }

    /// <summary>Whether it has received proof of the rollback, and is down permanently.</summary>
    public bool KnowsThatItIsOlder { get; private set; }

    private IEnumerable<ServerId> OtherVoters =>
        Core!.Configuration.Voters.Union(Core.Configuration.OutgoingVoters).Where(voter => voter != Id);

    /// <summary>Restarts the process from an earlier copy of its disk.</summary>
    public void StartFrom(SimulatedDisk copy)
    {
        Replace(copy, "its disk goes back to an earlier state", restartAfter: 0);
        IsOlder = true;
    }

    private void AskForPromises(Promise onDisk, bool isNew)
    {
        // Any new number would do. The wall clock's steps show that nothing depends on the order of these numbers.
        var start = WallClock.Ticks == LatestStart ? LatestStart + 1 : WallClock.Ticks;
        _startCheck = new StartCheck(Id, start, onDisk, isNew);
        if (_startCheck.IsAnsweredBy(OtherVoters))
        {
            TakePart();
            return;
        }

        IsAsking = true;
        Ask(Options.ElectionTimeoutMin);
    }

    private void Ask(TimeSpan timeout)
    {
        foreach (var announcement in _startCheck!.AnnouncementsTo(OtherVoters).ToList())
        {
            SendOutsideTheProtocol(announcement);
        }

        _world.Schedule(_world.Now + Clock.RealTime(timeout), new SimulatedEvent(EventKind.StartCheckTimeout, Index, Life));
    }

    private void AskAgain()
    {
        if (Process == ProcessState.Running && !_startCheck!.IsAnsweredBy(OtherVoters))
        {
            Ask(Options.ElectionTimeoutMax);
        }
    }

    /// <summary>The protocol has not started yet: requests are queued, and other messages are dropped.</summary>
    private void HandleWhileAsking(in SimulatedEvent simulatedEvent)
    {
        switch (simulatedEvent.Kind)
        {
            case EventKind.Message:
                PassesStartCheck((Envelope)simulatedEvent.Payload!);
                break;
            case EventKind.StartCheckTimeout:
                TakePart();
                AskAgain();
                break;
            default:
                _backlog.Add(simulatedEvent);
                break;
        }

        if (IsAsking && Process == ProcessState.Running && _startCheck!.IsAnsweredBy(OtherVoters))
        {
            TakePart();
        }

        if (!IsAsking && Process == ProcessState.Running)
        {
            HandleBacklog();
        }
    }

    private bool PassesStartCheck(Envelope envelope)
    {
        var reception = _startCheck!.Receive(envelope.Message, envelope.Incarnation, envelope.Start);
        if (reception.Proof is { } proof)
        {
            History.Invariants.Innocents.OnProvedOlder(this, proof);
            KnowsThatItIsOlder = true;
            Stop(proof, -1);
            return false;
        }

        if (reception.Reply is { } reply)
        {
            SendOutsideTheProtocol(reply);
        }

        return reception.IsInput;
    }

    private void SendOutsideTheProtocol(RaftMessage message) => _world.Network.Send(message, Index, _world.IndexOf(message.To));
}
