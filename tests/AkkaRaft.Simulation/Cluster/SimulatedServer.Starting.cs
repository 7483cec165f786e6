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

    /// <summary>How many leaders had been elected when all servers stopped, and its disk was rolled back. Otherwise null.</summary>
    public long? ColdStartAfter { get; set; }

    /// <summary>
    /// That wait would hide a bug of Raft's own rules, such as a forgotten vote. So a server without pre-vote, which runs the plain
    /// protocol, waits only if its disk was rolled back.
    /// </summary>
    private bool WaitsAtColdStart => !DurableLog.Configuration.Voters.IsEmpty && (Options.PreVote || IsOlder);

    /// <summary>Restarts the process from an earlier copy of its disk.</summary>
    public void StartFrom(SimulatedDisk copy, long restartAfter = 0)
    {
        Replace(copy, "its disk goes back to an earlier state", restartAfter);
        IsOlder = true;
    }

    /// <summary>Follows the advice of a server that waits for voters whose data is lost.</summary>
    public void DeleteCutMark()
    {
        Stop("an operator deletes the mark of its cut write", restartAfter: 0);
        Disk.HasCutMark = false;
    }

    /// <summary>
    /// Whether the protocol itself must keep this rolled-back server from doing harm. It can only if the members have not changed, and if
    /// the others still have the data.
    /// </summary>
    private bool IsInColdStart() => ColdStartAfter == _world.Statistics.LeadersElected
        && LocalTime - LocalStartTime < Options.ColdStartWait && !IsWithoutWitnesses();

    private bool IsWithoutWitnesses() => !_world.Prospects.MayLose(this)
        || _world.Prospects.ConfigurationsInForce().Exists(each => !each.Equals(Log.Configuration));

    private void AskForPromises(Promise onDisk, bool isNew)
    {
        // Any new number would do. The wall clock's steps show that nothing depends on the order of these numbers.
        var start = WallClock.Ticks == LatestStart ? LatestStart + 1 : WallClock.Ticks;
        _startCheck = new StartCheck(Id, start, onDisk, isNew) { Promises = new PeerPromises(Disk.Promises), Protocol = Core };
        if (_startCheck.IsAnsweredBy(Core!.OtherVoters))
        {
            TakePart();
            return;
        }

        IsAsking = true;
        Announce(_startCheck.AnnouncementsTo(Core.OtherVoters));
        AskAgainAfter(Options.ElectionTimeoutMin);
    }

    private void Announce(IEnumerable<StartAnnounced> announcements)
    {
        foreach (var announcement in announcements.ToList())
        {
            SendOutsideTheProtocol(announcement);
        }
    }

    private void AskAgainAfter(TimeSpan timeout) =>
        _world.Schedule(_world.Now + Clock.RealTime(timeout), new SimulatedEvent(EventKind.StartCheckTimeout, Index, Life));

    private void AskAgain()
    {
        if (Process == ProcessState.Running && _startCheck!.NeedsTimer(Core!.Witnesses))
        {
            Announce(_startCheck.RepeatedAnnouncementsTo(Core.Witnesses));
            AskAgainAfter(Options.ElectionTimeoutMax);
        }
    }

    private void StepAnswers()
    {
        foreach (var answered in _startCheck!.TakeAnswers(LocalTime).Where(_ => Process == ProcessState.Running))
        {
            Step(answered);
        }
    }

    /// <summary>The promises are written late, and never synced. So the disk may have none of this run.</summary>
    private void UpdateDirectory(bool powerLost)
    {
        if (_startCheck is not null && _random.Chance(powerLost ? 0.3 : 0.9))
        {
            Disk.Promises = _startCheck.Promises.TakeRecords();
        }

        Disk.HasCutMark &= IsAsking || Core is not { HasCutWrite: false };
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

        if (IsAsking && Process == ProcessState.Running && _startCheck!.IsAnsweredBy(Core!.OtherVoters))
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
        var reception = _startCheck!.Receive(envelope.Message, envelope.Incarnation, envelope.Start, envelope.History);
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
