using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

// Between the journal and the first step: do other servers remember more than the disk has?
internal sealed partial class SimulatedServer
{
    private StartCheck? _startCheck;

    /// <summary>Names its latest start.</summary>
    public long LatestStart => _startCheck?.Start ?? 0;

    /// <summary>It has read its journal, and asks the others what it has promised.</summary>
    public bool IsAsking { get; private set; }

    /// <summary>Its disk went back to an earlier state.</summary>
    public bool IsOlder { get; private set; }

    /// <summary>It is taken away if it is about to vote, or to campaign, before that is found.</summary>
    public bool StopsBeforeItVotes { get; set; }

    /// <summary>It was proved to it that its disk went back, and it is down permanently.</summary>
    public bool KnowsThatItIsOlder { get; private set; }

    private IEnumerable<ServerId> OtherVoters =>
        Core!.Configuration.Voters.Union(Core.Configuration.OutgoingVoters).Where(voter => voter != Id);

    /// <summary>The process ends, and starts from a copy of its disk that was made earlier.</summary>
    public void StartFrom(SimulatedDisk copy)
    {
        Replace(copy, "its disk goes back to an earlier state", restartAfter: 0);
        IsOlder = true;
    }

    private void AskForPromises(Promise onDisk, bool isNew)
    {
        // The time names it, and goes on from one life to the next.
        var start = Math.Max(_world.Now, 1 + (_startCheck?.Start ?? 0));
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

    /// <summary>The protocol has not begun: requests wait, and what else comes is lost.</summary>
    private void HandleWhileAsking(in SimulatedEvent simulatedEvent)
    {
        switch (simulatedEvent.Kind)
        {
            case EventKind.Message:
                PassesStartCheck((Letter)simulatedEvent.Payload!);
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

    private bool PassesStartCheck(Letter letter)
    {
        var reception = _startCheck!.Receive(letter.Message, letter.Incarnation, letter.Start);
        if (reception.Proof is { } proof)
        {
            History.Invariants.OlderDisks.OnProvedOlder(this, proof);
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
