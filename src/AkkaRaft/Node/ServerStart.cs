using System.Runtime.Serialization;
using Akka.Actor;

namespace AkkaRaft.Node;

/// <summary>
/// Runs after the replay: opens the snapshots, creates the core, and checks with peers that the disk was not rolled back.
/// </summary>
internal sealed class ServerStart(
    IActorContext context,
    RaftSettings settings,
    ServerCore core,
    ServerJournal journal,
    JournalReplay replay,
    PeerTransport peers,
    StateMachineFactory stateMachines,
    IActorRef stateMachine,
    IActorRef? snapshots,
    Action<StartPhase> enter)
{
    private IEnumerable<ServerId> OtherVoters =>
        core.Configuration.Voters.Union(core.Configuration.OutgoingVoters).Where(voter => voter != settings.ServerId);

    public void OnReplayed()
    {
        replay.Complete();
        if (snapshots is not null)
        {
            enter(StartPhase.Opening);
            snapshots.Tell(new OpenSnapshots([.. replay.State.Snapshots], JournalIsEmpty: replay.LastRecord == 0));
        }
        else if (replay.State.Snapshot is { } snapshot)
        {
            core.Refuse("akka-raft.snapshot-directory", "\"\"", $"the journal refers to a {snapshot}; specify the folder that contains it");
        }
        else
        {
            Begin(snapshotRules: 1);
        }
    }

    public void OnSnapshotsOpened(SnapshotsOpened opened)
    {
        if (opened.Refusal is { } refusal)
        {
            core.Refuse("akka-raft.snapshot-directory", $"'{settings.SnapshotDirectory}'", refusal);
        }

        var state = replay.State;
        foreach (var fault in opened.Faults)
        {
            if (state.Snapshots.Count < 2 || !state.FallBack())
            {
                core.RefuseDamaged($"{string.Join("; ", opened.Faults)}. The journal does not hold the entries that the snapshot covers.");
            }

            core.Log.FellBack(state.CurrentTerm, fault, state.Snapshot!);
        }

        Begin(opened.Rules);
    }

    /// <summary>Passes a peer's message to the rollback check. Starts the protocol once all other voters have answered.</summary>
    public void OnPeerMessage(PeerMessage peerMessage, IActorRef sender)
    {
        peers.AcceptsFrom(peerMessage, sender);
        if (peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            core.CancelTimer(nameof(AskedLongEnough));
            enter(StartPhase.Ready);
        }
    }

    public void OnAskedLongEnough()
    {
        enter(StartPhase.Ready);
        AskAgain();
    }

    /// <summary>Asks the voters that have not answered yet. Any one of them may hold the only evidence of a disk rollback.</summary>
    public void AskAgain()
    {
        if (!peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            Ask(settings.Protocol.ElectionTimeoutMax);
        }
    }

    public void Start()
    {
        core.Step(new Started(core.Now));
        if (settings.Join && !core.Configuration.Members.Any())
        {
            core.Log.WaitsToBeAdded(core.CurrentTerm);
        }

        journal.Disk.Measure();
        if (replay.HasUnfinishedTrim)
        {
            journal.DeleteNextBatch();
        }
    }

    public void OnJoined(Joined joined)
    {
        core.Log.Joined(core.CurrentTerm, joined.Configuration, joined.History);
        stateMachine.Tell(new StateBegins(joined.Configuration));
    }

    public void OnReplayFailed(Exception cause)
    {
        var why = $"journal replay failed after record {replay.LastRecord}: {FailureText.Of(cause)}";
        core.ReportFailure(why, cause switch
        {
            InvariantViolationException or DataDamagedException => new DataDamagedException($"{why}.", cause),

            // Akka's replay filter found records of two writers in turn. No restart can fix that.
            Akka.Pattern.IllegalStateException when cause.Message.StartsWith("Invalid replayed event", StringComparison.Ordinal) =>
                new DataDamagedException($"{why}.", cause),
            SerializationException => new SerializationException($"{why}.", cause),
            _ => cause,
        });
    }

    private void Begin(int snapshotRules)
    {
        var state = replay.State;
        var rules = state.Entries.Select(entry => (entry.Payload as ActivateRules)?.Version ?? 1).Append(snapshotRules).Max();
        if (rules > stateMachines.LatestRules)
        {
            core.Refuse(new RulesUnsupportedException(rules, stateMachines.LatestRules));
        }

        if (state.IsEmpty)
        {
            core.Log.StartsWithoutData(state.CurrentTerm, settings.Join ? [] : settings.Members);
        }
        else
        {
            core.Log.Starting(state.CurrentTerm, state.LastIndex, state.VotedFor, state.Snapshot);
            stateMachine.Tell(new StateBegins(state.Bootstrap ?? ClusterConfiguration.Empty));
        }

        var options = snapshots is null ? settings.Protocol with { SnapshotEntries = 0, SnapshotBytes = 0 } : settings.Protocol;
        var onDisk = new Promise(state.CurrentTerm, state.LastIndex);
        peers.StartCheck = new StartCheck(settings.ServerId, UnixMilliseconds(), onDisk, state.IsEmpty);
        var founders = settings.Join ? [] : settings.Members.Select(member => member.Id);
        core.Open(new RaftServer(settings.ServerId, founders, state, options, settings.Seed(), journal.Incarnation, NewHistory()));

        // The core has the entries now. A second reference would keep them in memory after a trim.
        replay.State = new PersistentState();
        if (replay.HasOwner)
        {
            AskForPromises();
            return;
        }

        // Peers identify the server by its incarnation (the id of its data directory), so persist that id before sending any message.
        enter(StartPhase.Opening);
        journal.WriteOwner(trimmedUpTo: 0, AskForPromises);
    }

    private void AskForPromises()
    {
        context.Parent.Tell(new ServerStarted());
        if (peers.StartCheck.IsAnsweredBy(OtherVoters))
        {
            enter(StartPhase.Ready);
            return;
        }

        enter(StartPhase.Asking);
        Ask(settings.Protocol.ElectionTimeoutMin);
    }

    private void Ask(TimeSpan patience)
    {
        foreach (var announcement in peers.StartCheck.AnnouncementsTo(OtherVoters).ToList())
        {
            peers.Send(announcement);
        }

        core.StartTimer(nameof(AskedLongEnough), new AskedLongEnough(), patience);
    }

    /// <summary>Creates a history id from a timestamp and random bits, so that clients can tell which history is newer.</summary>
    private long NewHistory() =>
        (UnixMilliseconds() << HistoryStart.RandomBits) | (settings.NewId() & ((1 << HistoryStart.RandomBits) - 1));

    private long UnixMilliseconds() => context.System.Scheduler.Now.ToUnixTimeMilliseconds();
}

internal enum StartPhase
{
    Opening,
    Asking,
    Ready,
}
